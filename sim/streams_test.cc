#include "sim/network/streams.h"

#include <deque>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/env/hash.h"

#include "protocol/fiber/manual_clock.h"

#include "sim/network/step_loop.h"

namespace holdfast::sim {
namespace {

constexpr protocol_link::Connection::Limits kLimits{.frame_bytes_max = 100,
                                                    .queue_bytes_max = 1000};

// Node 1 calls node 2.  Both share one clock, and frames travel for one or two milliseconds.
class StreamsTest : public testing::Test, private Network {
 protected:
  struct Side {
    protocol_link::ConnectionPtr connection;
    std::vector<std::string> frames;
    std::string ended;
    int parts = 0;

    protocol_link::Connection::Events events() {
      return {.connected = nullptr,
              .frame = [this](const Frame& frame) { frames.push_back(*frame); },
              .closed = [this](const std::string& why) { ended = why; },
              .partial = [this] { ++parts; }};
    }

    bool send(std::string text) const {
      return connection->send(std::make_shared<const std::string>(std::move(text)));
    }
  };

  StreamsTest() {
    two_.listen(kLimits, [this](protocol_link::ConnectionPtr connection) {
      ++accepted;
      callee.connection = std::move(connection);
      callee.connection->start(callee.events());
    });
    caller.connection = one_.dial(NodeId{2}, kLimits, caller.events());
  }

  void split_frames() { one_.tune({.segment_bytes = 7}); }

  void resend_as_in_production() {
    one_.tune({.window_after_timeout = Streams::tuned_to({}).window_after_timeout});
  }

  std::uint64_t frames_sent() const { return frames_; }

  void run_for(Duration time) {
    for (const Instant end = clock_.now() + time; clock_.now() < end;) {
      for (const auto& [to, frame] : std::exchange(flying_, {})) {
        const std::uint64_t fate = mix(7, ++frames_) % 100;
        if (fate < lost_percent) continue;
        if (fate >= 80) flying_.emplace_back(to, frame);
        if (fate < 90) (to == NodeId{1} ? one_ : two_).hear(frame);
      }
      clock_.advance(Duration::milliseconds(1));
      loop_.run();
    }
  }

 private:
  void send(NodeId to, Frame frame) override { flying_.emplace_back(to, std::move(frame)); }

  ManualClock clock_;
  StepLoop loop_{clock_};
  std::deque<std::pair<NodeId, Frame>> flying_;
  std::uint64_t frames_ = 0;
  Streams one_{*this, loop_, NodeId{1}, 1};
  Streams two_{*this, loop_, NodeId{2}, 1};

 protected:
  std::uint64_t lost_percent = 20;
  int accepted = 0;
  Side caller;
  Side callee;
};

TEST_F(StreamsTest, FramesArriveOnceAndInOrderBeforeTheEnd) {
  std::vector<std::string> sent;
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(caller.send(sent.emplace_back(std::to_string(i))));
  caller.connection->finish();
  run_for(Duration::seconds(10));
  EXPECT_EQ(callee.frames, sent);
  EXPECT_EQ(callee.ended, "the other side closed the connection");
  EXPECT_EQ(accepted, 1);
}

TEST_F(StreamsTest, AFrameInSegmentsArrivesWhole) {
  split_frames();
  const std::vector<std::string> sent{std::string(100, 'a'), "", "fourteen bytes"};
  for (const std::string& text : sent)
    ASSERT_TRUE(caller.send(text));
  run_for(Duration::seconds(10));
  EXPECT_EQ(callee.frames, sent);
  EXPECT_GT(callee.parts, 0);
}

TEST_F(StreamsTest, AReaderThatPausesFillsTheQueueOfItsSender) {
  lost_percent = 0;
  run_for(Duration::milliseconds(100));
  callee.connection->pause_reading();
  std::size_t sent = 0;
  for (; caller.send(std::string(100, 'x')); run_for(Duration::milliseconds(200)))
    ASSERT_LT(++sent, 100u);
  EXPECT_TRUE(callee.frames.empty());
  callee.connection->resume_reading();
  run_for(Duration::seconds(1));
  EXPECT_EQ(callee.frames.size(), sent);
}

TEST_F(StreamsTest, ASilentReceiverGetsOnlyTheFirstSegmentAgain) {
  resend_as_in_production();
  lost_percent = 0;
  run_for(Duration::milliseconds(100));
  lost_percent = 100;
  const std::uint64_t before = frames_sent();
  for (int i = 0; i < 16; ++i)
    ASSERT_TRUE(caller.send("x"));
  // The timeouts are after 30, 90 and 210 ms.
  run_for(Duration::milliseconds(300));
  EXPECT_EQ(frames_sent() - before, 16u + 3);
  lost_percent = 0;
  run_for(Duration::seconds(1));
  EXPECT_EQ(callee.frames.size(), 16u);
}

TEST_F(StreamsTest, AnIdleConnectionLastsUntilTheOtherSideIsSilent) {
  lost_percent = 0;
  run_for(Streams::kGiveUp * 4);
  EXPECT_EQ(caller.ended + callee.ended, "");
  lost_percent = 100;
  run_for(Streams::kGiveUp * 2);
  EXPECT_EQ(caller.ended, "Connection timed out");
  EXPECT_EQ(callee.ended, "Connection timed out");
}

}  // namespace
}  // namespace holdfast::sim
