#include "real/member/hosted_member.h"

#include <atomic>
#include <csignal>
#include <stdexcept>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "real/client/retry.h"
#include "real/member/stop_signals.h"
#include "real/ports/test_machine.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

// The test's state machine appends a word to this string for each thing that happens to it.  No
// lock is needed, because a disk job writes to it only while the member's thread waits for that
// job.
using Diary = std::string;

struct Scribe final : StateMachine {
  Scribe(Host& given, Diary* to) : host(given), diary(*to), never(given.scheduler()) {}

  ~Scribe() override { diary += "destroyed;"; }

  void run() override {
    struct Unwinds {
      ~Unwinds() { diary += "unwound;"; }

      Diary& diary;
    } const unwinds{diary};

    never.wait();
  }

  Host& host;
  Diary& diary;
  Event never;
};

class HostedMemberTest : public ::testing::Test {
 protected:
  HostedMemberTest() {
    EventLoop loop;
    config_ = parse_config(
                  "[cluster]\nname = \"t\"\nid = 7\n[member]\nid = 1\ndata_directory = \"data\"\n"
                  "[[members]]\nid = 1\nclient_address = \"127.0.0.1:1\"\naddress = \"" +
                      loopback_members(loop, 1)[0].address.text() + "\"\n",
                  folder_.path("member.toml"))
                  .value();
    HOLDFAST_CHECK(initialise(config_).has_value());
  }

  std::unique_ptr<HostedMember<Scribe>> open() {
    return HostedMember<Scribe>::open(config_, journal_, &diary_).value();
  }

  // Starts the member, and runs it until `body` has returned.  Another thread submits `body` to the
  // member through call(), without waiting for the member to start.
  template <typename Body>
  auto live_for(const Body& body) {
    const auto hosted = open();
    node_ = &hosted->member().node();
    decltype(hosted->call(body)) result;
    bool is_done = false;
    std::thread caller([&] {
      result = hosted->call(body);
      hosted->member().loop().post([&] { is_done = true; });
    });
    hosted->member().run_until([&] { return is_done; });
    hosted->end();
    caller.join();
    return result;
  }

  TestFolder folder_{"hosted"};
  TextJournal journal_{stderr, {.lowest = Level::kError}};
  Config config_;
  Diary diary_;
  Node* node_ = nullptr;
};

TEST_F(HostedMemberTest, FilesAreThereInTheNextLife) {
  EXPECT_EQ(live_for([](Scribe& s) { return s.host.files().replace("f", "kept").has_value(); }),
            true);
  EXPECT_EQ(read_bytes(folder_.path("data/log/state/f")), "kept");
  EXPECT_EQ(live_for([](Scribe& s) { return s.host.files().read("f").value().value(); }), "kept");
}

TEST_F(HostedMemberTest, AnAppendGetsTheTimeOfTheMachine) {
  const std::uint64_t before_ms = wall_clock_ms();
  const auto time_ms = live_for([this](Scribe& s) {
    Log::Writer writer = s.host.log().writer();
    EXPECT_TRUE(writer.start().ok());
    // Entries get timestamps only once the log contains a member list, so the test writes one.
    const ListedMember self{.id = NodeId{1}, .client_address = "127.0.0.1:1"};
    EXPECT_TRUE(node_->change_members({self}, std::nullopt, Duration::seconds(30)).ok());
    writer = s.host.log().current_writer();
    const Position at = writer.append(std::make_shared<const std::string>("entry")).position;
    return s.host.log().reader().read(at, at).value().front().stamp.time_ms;
  });
  EXPECT_GE(time_ms, before_ms);
  EXPECT_LE(time_ms, wall_clock_ms());
}

TEST_F(HostedMemberTest, EndsAfterARunningJobAndReleasesItsCallers) {
  auto hosted = open();
  bool has_begun = false;
  std::atomic<bool> is_ending = false;
  const auto slow_job = [&](Files&, const std::string&) {
    hosted->member().loop().post([&] { has_begun = true; });
    while (!is_ending)
      std::this_thread::yield();
    sleep_until(monotonic_now() + Duration::milliseconds(50));
    diary_ += "job ended;";
    return 0;
  };
  const auto waits = [&](Scribe& s) { return s.host.files().run("wait", slow_job).has_value(); };
  std::thread caller([&] { EXPECT_EQ(hosted->call(waits), std::nullopt); });
  hosted->member().run_until([&] { return has_begun; });
  is_ending = true;
  EXPECT_EQ(hosted->end(), ExitCode::kDone);
  caller.join();
  EXPECT_EQ(hosted->call(waits), std::nullopt);
  hosted.reset();
  EXPECT_EQ(diary_, "job ended;unwound;destroyed;");
}

TEST_F(HostedMemberTest, AnExceptionReachesTheCallerAndABodyNeedsNoResult) {
  const auto hosted = open();
  bool is_done = false;
  const auto throws = [](Scribe&) -> int { throw std::out_of_range("no such account"); };
  const auto writes = [](Scribe& s) { s.diary += "called;"; };
  std::thread caller([&] {
    EXPECT_THROW(hosted->call(throws), std::out_of_range);
    EXPECT_TRUE(hosted->call(writes));
    hosted->member().loop().post([&] { is_done = true; });
  });
  hosted->member().run_until([&] { return is_done; });
  EXPECT_EQ(diary_, "called;");
  EXPECT_EQ(hosted->end(), ExitCode::kDone);
  caller.join();
  EXPECT_FALSE(hosted->call(writes));
}

TEST_F(HostedMemberTest, AMachineThatStopsEndsTheRun) {
  const auto hosted = open();
  std::thread caller([&] {
    EXPECT_EQ(hosted->call([](Scribe& s) -> int { s.host.stop("as told"); }), std::nullopt);
  });
  EXPECT_EQ(hosted->run(), ExitCode::kStorage);
  caller.join();
}

// These ports ask for one restart.  The signal kSignal arrives while they are opened again.
template <int kSignal>
struct RestartingPorts final : MemberPorts {
  static OpenedPorts open(const Config& config, Journal& /*journal*/, Member& member) {
    const bool is_first = config.cluster_name != "restarted";
    if (!is_first) std::raise(kSignal);
    return std::make_unique<RestartingPorts>(member, is_first);
  }

  RestartingPorts(Member& given, bool first) : member(given), is_first(first) {}

  ~RestartingPorts() override { member.end(); }

  Member::Callbacks callbacks() override { return {}; }

  void run() override {
    member.loop().catch_signals({SIGTERM, SIGINT, SIGHUP}, [this](int number) { got = number; });
    if (is_first) return;
    member.run_for(Duration::seconds(30), [this] { return got != 0; });
    EXPECT_EQ(got, kSignal);
  }

  bool end_for_restart(Config& config) override {
    member.end();
    config.cluster_name = "restarted";
    return is_first;
  }

  Member& member;
  bool is_first;
  int got = 0;
};

TEST_F(HostedMemberTest, ASignalDuringARestartReachesTheNewPorts) {
  for (const OpenPorts ports : {RestartingPorts<SIGTERM>::open, RestartingPorts<SIGHUP>::open}) {
    const auto hosted = HostedMember<Scribe>::open(ports, config_, journal_, &diary_).value();
    EXPECT_EQ(hosted->run(), ExitCode::kDone);
  }
}

TEST(StopSignals, FindsASignalAfterEarlierLooks) {
  StopSignals signals({SIGTERM, SIGHUP});
  for (int round = 0; round < 3; ++round) {
    EXPECT_FALSE(signals.take_hangup());
    std::raise(SIGHUP);
    EXPECT_EQ(signals.arrived(), std::nullopt);
    EXPECT_TRUE(signals.take_hangup());
  }
  std::raise(SIGTERM);
  EXPECT_EQ(signals.arrived(), SIGTERM);
}

}  // namespace
}  // namespace holdfast::real
