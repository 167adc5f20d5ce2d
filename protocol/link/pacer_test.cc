#include "protocol/link/pacer.h"

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast::protocol_link {
namespace {

// A loop whose time the test sets, and whose timers never fire.
class StillLoop final : public Loop {
 public:
  Instant time;

  Instant now() const override { return time; }

  void post(std::function<void()>) override {}

  void defer(std::function<void()>) override {}

  std::shared_ptr<Alarm> make_alarm(std::function<void()>) override {
    struct Silent final : Alarm {
      void set(Instant) override {}

      void cancel() override {}

      bool is_set() const override { return false; }
    };

    return std::make_shared<Silent>();
  }
};

// A connection that keeps its frames until the test carries them to the other end.
class Wire final : public Connection {
 public:
  std::deque<Frame> frames;

  bool send(Frame frame) override {
    frames.push_back(std::move(frame));
    return true;
  }

  std::size_t queued_bytes() const override {
    std::size_t bytes = 0;
    for (const Frame& frame : frames)
      bytes += frame->size();
    return bytes;
  }

  void start(Events) override {}

  void set_limits(const Limits&) override {}

  void pause_reading() override {}

  void resume_reading() override {}

  void close() override {}

  void finish() override {}

  std::string remote() const override { return ""; }

  std::string remote_host() const override { return ""; }
};

Frame frame_with(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

struct PacedPair {
  static constexpr Connection::Limits kLimits{.frame_bytes_max = 4 << 20,
                                              .queue_bytes_max = 8 << 20};

  explicit PacedPair(const Pace& pace = {})
      : sender(loop, out, kLimits, pace),
        receiver(loop, back, kLimits, pace) {}

  // Carries all that is on the wire to the receiver and its receipts back, which takes `time`.
  void round(Duration time) {
    for (const Frame& frame : std::exchange(out.frames, {}))
      if (const Frame whole = receiver.take(frame).value()) arrived.push_back(*whole);
    loop.time = loop.time + time;
    for (const Frame& frame : std::exchange(back.frames, {}))
      EXPECT_EQ(sender.take(frame).value(), nullptr);
  }

  int drain(Duration time) {
    int rounds = 0;
    for (; !out.frames.empty(); ++rounds)
      round(time);
    return rounds;
  }

  StillLoop loop;
  Wire out;
  Wire back;
  Pacer sender;
  Pacer receiver;
  std::vector<std::string> arrived;
};

RC_GTEST_PROP(Pacer, FramesArriveWholeAndInOrder, (std::vector<std::string> frames)) {
  frames.emplace_back("\xffpaced: a frame that looks like a piece");
  PacedPair pair(Pace{.window_bytes_min = 16});
  for (const std::string& frame : frames)
    RC_ASSERT(pair.sender.send(frame_with(frame), false));
  pair.drain(Duration::milliseconds(1));
  RC_ASSERT(pair.arrived == frames);
}

RC_GTEST_PROP(Pacer, AnyBytesAfterThePrefixAreTakenOrRefused, (const std::string& rest)) {
  PacedPair pair;
  const auto taken = pair.receiver.take(frame_with("\xffpaced:" + rest));
  const bool is_answered = taken ? pair.back.frames.size() == 1 : !taken.error().empty();
  RC_ASSERT(is_answered);
}

TEST(Pacer, AnUrgentFrameOvertakesALargeOne) {
  PacedPair pair;
  pair.sender.send(frame_with(std::string(1 << 20, 'e')), false);
  pair.sender.send(frame_with("heartbeat"), true);
  EXPECT_LT(pair.out.queued_bytes(), 17u << 10);
  pair.round(Duration::milliseconds(1));
  EXPECT_THAT(pair.arrived, testing::ElementsAre("heartbeat"));
  EXPECT_EQ(pair.receiver.view().expected_bytes, (1u << 20) - (16 << 10));
  EXPECT_TRUE(pair.sender.view().is_sending);
  pair.drain(Duration::milliseconds(1));
  EXPECT_EQ(pair.arrived.size(), 2u);
  EXPECT_EQ(pair.receiver.view().expected_bytes, 0u);
  EXPECT_EQ(pair.sender.backlog_bytes(), 0u);
}

TEST(Pacer, ALargeFrameIsAnnouncedBeforeItsFirstPiece) {
  PacedPair pair;
  pair.sender.send(frame_with(std::string(1 << 20, 'e')), false);
  const Frame first = pair.out.frames.front();
  EXPECT_LT(first->size(), 20u);
  EXPECT_EQ(pair.receiver.take(first).value(), nullptr);
  EXPECT_EQ(pair.receiver.view().expected_bytes, 1u << 20);
}

TEST(Pacer, TheWindowGrowsOnADistantLinkAndShrinksOnASlowOne) {
  const Duration trip = Duration::milliseconds(300);
  PacedPair pair;
  pair.sender.send(frame_with(std::string(4 << 20, 'e')), false);
  EXPECT_LE(pair.drain(trip), 9);
  EXPECT_EQ(pair.sender.view().round_trip, trip);
  const std::uint64_t fast = pair.sender.view().window_bytes;
  pair.sender.send(frame_with(std::string(1 << 20, 'e')), false);
  pair.round(Duration::seconds(4));
  EXPECT_LT(pair.sender.view().window_bytes, fast / 4);
}

TEST(Pacer, AWindowThatIsNotUsedShrinks) {
  PacedPair pair;
  const Frame large = frame_with(std::string(1 << 20, 'e'));
  pair.sender.send(large, false);
  pair.drain(Duration::milliseconds(1));
  EXPECT_GE(pair.sender.view().window_bytes, 512u << 10);
  pair.loop.time = pair.loop.time + Duration::seconds(1);
  pair.sender.send(large, false);
  EXPECT_LT(pair.out.queued_bytes(), 17u << 10);
}

TEST(Pacer, AFullQueueStillTakesUrgentFrames) {
  PacedPair pair;
  const Frame large = frame_with(std::string(1 << 20, 'e'));
  int accepted = 0;
  while (pair.sender.send(large, false))
    ++accepted;
  EXPECT_EQ(accepted, 7);
  const Frame small = frame_with(std::string(1 << 10, 'h'));
  EXPECT_TRUE(pair.sender.send(small, true));
  while (pair.sender.send(small, true)) {
  }
  EXPECT_LE(pair.sender.queued_bytes(), (8u << 20) + (16 << 10));
}

TEST(Pacer, PiecesOfTooLargeAFrameAreRefused) {
  PacedPair pair;
  pair.sender.send(frame_with(std::string((4 << 20) + 1, 'e')), false);
  pair.sender.flush();
  std::string error;
  for (const Frame& frame : pair.out.frames)
    if (const auto taken = pair.receiver.take(frame); !taken) error = taken.error();
  EXPECT_THAT(error, testing::HasSubstr("more than the 4194304 bytes allowed"));
}

}  // namespace
}  // namespace holdfast::protocol_link
