// Tests a service in a simulated cluster, in situations that no seed produces.

#include "protocol/service/replicator.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest-spi.h>

#include "protocol/service/reports.h"

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

using ::testing::HasSubstr;
using Record = protocol_service::ServiceRecord;

constexpr Duration kTenth = Duration::milliseconds(100);

// A query tells how many queries have run on this object.
struct Journaled {
  std::string all;
  mutable int queries = 0;

  std::string apply(const Command& command) {
    all += command.bytes;
    return std::to_string(all.size());
  }

  std::string query(std::string_view) const { return std::to_string(++queries); }

  void save(Sink& out) const { out.write(all); }

  void restore(Source& in) { in.read(all); }
};

// This fixture hosts a Replicator in a simulated member.  It replaces the server that would pass
// requests to the Replicator, and the thread that would run the user's service.
class Bench final : public StateMachine, private Disk, private protocol_link::Journal {
 public:
  explicit Bench(Host& host) : host_(host), changed_(host.scheduler()) {}

  void run() override {
    Files* files = nullptr;
    const auto find_files = [&files](Files& found, const std::string&) {
      files = &found;
      return 0;
    };
    if (!host_.files().run("find the files", find_files)) return;
    queue_.emplace(host_.scheduler(), static_cast<Disk&>(*this), *files, "unused");
    service_.emplace(host_,
                     service_type<Journaled>(),
                     protocol_service::ReplicatorSettings{.options = {.snapshot_after_bytes = 1000},
                                                          .piece_bytes = 500,
                                                          .check_interval = kTenth / 10,
                                                          .retry_interval = kTenth * 10,
                                                          .stuck_after = kTenth * 4},
                     &*queue_);
    service_->surround({.journal = this,
                        .room = [this] { return room(); },
                        .send_report =
                            [this](NodeId to, const std::string& bytes) {
                              last_report = {to, bytes};
                              if (echoes_reports) echo(to, bytes);
                            }});
    changed_.notify_all();
    host_.scheduler().spawn([this] { run_jobs(); });
    service_->run();
  }

  void lead() override {
    changed_.await([this] { return service_.has_value(); });
    service_->lead();
  }

  protocol_service::Replicator& service() { return *service_; }

  Host& host() { return host_; }

  void wait(Duration time) { host_.scheduler().sleep_for(time); }

  // Returns the answer, or "" if there is none in time.
  std::string submit(std::string_view bytes, IdempotencyKey key = {}) {
    Log::Writer writer = host_.log().current_writer();
    const auto submitted = service_->submit(
        writer, {Record::Kind::kCommand, bytes, key}, {}, host_.scheduler().now() + kTenth);
    return submitted.result ? *submitted.result->answer : "";
  }

  // Between hold() and release(), the stand-in for the service's thread runs no jobs.
  void hold() { is_held_ = true; }

  void release() {
    is_held_ = false;
    changed_.notify_all();
  }

  // Lets `time` pass between two calls of Replicator::watch(), the periodic check that a real
  // server makes on its service.
  void watch(Duration time) {
    service_->watch();
    wait(time);
    service_->watch();
  }

  // Returns the answer, or the name of the error.
  std::string query() {
    const auto answered = service_->query({}, host_.scheduler().now() + kTenth);
    return answered ? answered->answer : std::string(error_name(answered.error().kind));
  }

  Position append_plain() {
    return host_.log().current_writer().append(std::make_shared<const std::string>("x")).position;
  }

  // Counts the entries of a kind that the log has now.
  std::ptrdiff_t count(Record::Kind kind) {
    Log::Reader reader = host_.log().reader();
    const auto page = reader.read_page(reader.beginning(), *reader.learned(), 1 << 20);
    return std::ranges::count_if(page->entries, [&](const Entry& entry) {
      return protocol_service::decode_service_record(*entry.bytes).kind == kind;
    });
  }

  // This tells the service how many bytes it may still write before the disk is nearly full.
  std::function<std::int64_t()> room = [] { return 3000; };
  // The log events are collected here, with their fields.
  std::string said;
  // The last report of the service, and the member for which it is meant.
  std::pair<NodeId, std::string> last_report;
  // If true, the other members seem to answer each report with an equal one.
  bool echoes_reports = true;

 private:
  void echo(NodeId from, const std::string& report) {
    host_.scheduler().spawn([this, from, report] { service_->take_report(from, report); });
  }

  void submit(Lane, Job job, Done done) override {
    jobs_.emplace_back(std::move(job), std::move(done));
    changed_.notify_all();
  }

  void say(protocol_link::Level, std::string_view event, const Fields& fields) override {
    said += event;
    for (const auto& [name, value] : fields)
      said += " " + std::string(name) + "=" + value;
    said += "\n";
  }

  void run_jobs() {
    while (true) {
      changed_.await([this] { return !jobs_.empty() && !is_held_; });
      const auto [job, done] = std::move(jobs_.front());
      jobs_.pop_front();
      job();
      done();
    }
  }

  Host& host_;
  Event changed_;
  bool is_held_ = false;
  std::deque<std::pair<Job, Done>> jobs_;
  std::optional<OwnFiles> queue_;
  std::optional<protocol_service::Replicator> service_;
};

// Runs `script` at the coordinator.  The run has a process of its own, so the script's failures
// come back as the output of its call.
void play_script(const std::function<void(Bench&)>& script) {
  Simulation<Bench> bench("bench");
  bench.call("script", To::kCoordinator, [&](Bench& coordinator, Call& call) {
    ::testing::TestPartResultArray failures;
    {
      const ::testing::ScopedFakeTestPartResultReporter reporter(&failures);
      // A new log takes commands only once a quorum has reported its versions.
      while (!coordinator.service().trouble().empty())
        coordinator.wait(kTenth);
      script(coordinator);
    }
    call.returns("over");
    for (int i = 0; i < failures.size(); ++i) {
      const ::testing::TestPartResult& one = failures.GetTestPartResult(i);
      call.output += "\nline " + std::to_string(one.line_number()) + ": " + one.message();
    }
  });
  bench.call("prolong", To::kAnyMember, [](Bench&, Call& call) { call.returns(""); });
  bench.check({"script_passes", "", [](const History& history) -> std::optional<Objection> {
                 std::string outputs;
                 for (const Call& call : history)
                   outputs += call.output;
                 if (outputs == "over") return std::nullopt;
                 return Objection{outputs.empty() ? "the script has not ended" : outputs};
               }});
  EXPECT_TRUE(holds(play_lines(bench,
                               {"operation ask at=600ms node=1 call=script arg=1",
                                "operation ask at=6s node=1 call=prolong arg=1"})));
}

TEST(Replicator, KeepsPlainEntriesUntilAnOperatorDeletesThem) {
  play_script([](Bench& bench) {
    bench.submit("a");
    const Position first = bench.append_plain();
    bench.submit("b");
    const Position last = bench.append_plain();
    bench.submit(std::string(1000, 'c'));
    bench.wait(kTenth * 3);
    EXPECT_THAT(bench.said, HasSubstr("snapshot_written"));
    EXPECT_EQ(bench.host().log().reader().beginning(), first);
    EXPECT_THAT(bench.service().trouble(),
                HasSubstr("`holdfast truncate --to " + std::to_string(last.value + 1) + "`"));

    EXPECT_TRUE(bench.host().log().current_writer().truncate(last).ok());
    bench.wait(kTenth);
    EXPECT_EQ(bench.count(Record::Kind::kForeign), 1);

    EXPECT_TRUE(bench.host().log().current_writer().truncate(last.next()).ok());
    bench.wait(kTenth);
    EXPECT_EQ(bench.host().log().reader().beginning(), bench.service().needs_from());
    EXPECT_EQ(bench.service().trouble(), "");
  });
}

TEST(Replicator, AppendsNoPieceOfASnapshotThatDoesNotFit) {
  play_script([](Bench& bench) {
    // The snapshot has 2005 bytes and needs room for two copies.  Of these 4010 bytes the disk has
    // only 3000, so 1010 are missing.
    bench.submit(std::string(2000, 'a'));
    bench.wait(kTenth);
    EXPECT_THAT(bench.said, HasSubstr("does not fit missing_bytes=1010 "));
    EXPECT_THAT(bench.service().trouble(), HasSubstr("free 1010 "));
    EXPECT_EQ(bench.count(Record::Kind::kPiece), 0);

    // The failed snapshot is retried after one second, and again two seconds later.  So after 2.5
    // seconds the log has the start records (kMark) of two attempts.
    bench.wait(kTenth * 24);
    EXPECT_EQ(bench.count(Record::Kind::kMark), 2);
    bench.room = [] { return 4010; };
    EXPECT_EQ(bench.service().trouble(), "");
    bench.wait(kTenth * 3);
    EXPECT_THAT(bench.said, HasSubstr("snapshot_written"));
    EXPECT_EQ(bench.submit("b"), "2001");
  });
}

TEST(Replicator, GivesUpASnapshotWhenItsRoomIsTaken) {
  play_script([](Bench& bench) {
    bench.submit("a");
    const Position before = *bench.host().log().reader().learned();
    // The disk has room for four more entries: the command, a check, the record that starts a
    // snapshot, and the snapshot's first piece.
    bench.room = [&bench, before] {
      return *bench.host().log().reader().learned() < before + 4 ? 5000 : 100;
    };
    bench.submit(std::string(2000, 'a'));
    bench.wait(kTenth * 2);
    EXPECT_THAT(bench.said, HasSubstr("the rest of the snapshot does not fit"));
    EXPECT_LT(bench.count(Record::Kind::kPiece), 3);
  });
}

TEST(Replicator, PausesSnapshotsAcrossAChangeOfTheCoordinator) {
  play_script([](Bench& bench) {
    bench.submit(std::string(2000, 'a'));
    bench.wait(kTenth);
    Node& node = bench.host().node();
    EXPECT_TRUE(
        node.hand_over(NodeId{static_cast<std::uint8_t>(node.options().self.value % 3 + 1)}));
    bench.wait(kTenth * 7);
    EXPECT_EQ(bench.count(Record::Kind::kMark), 1);
    bench.wait(kTenth * 7);
    EXPECT_EQ(bench.count(Record::Kind::kMark), 2);
  });
}

TEST(Replicator, KeepsItsAnswersThoughADifferingVoteIsReplacedAtOnce) {
  play_script([](Bench& bench) {
    bench.echoes_reports = false;
    EXPECT_EQ(bench.submit("abc"), "3");
    bench.wait(kTenth * 10);
    const NodeId other = bench.last_report.first;
    auto report = protocol_service::decode_report(bench.last_report.second).value();
    ASSERT_NE(report.check.at, Position{});
    ++report.check.answers;
    bench.service().take_report(other, encode_report(report));
    report.standing = protocol_service::ServiceReport::Standing::kDiffers;
    bench.service().take_report(other, encode_report(report));
    bench.wait(kTenth * 10);
    EXPECT_THAT(bench.host().files().read("answers.txt").value().value_or(""),
                HasSubstr(R"("abc" -> "3")"));
  });
}

TEST(Replicator, NeverRunsAQueryThatItHasRefused) {
  play_script([](Bench& bench) {
    EXPECT_EQ(bench.query(), "1");
    bench.hold();
    EXPECT_EQ(bench.query(), "not_ready");
    bench.release();
    EXPECT_EQ(bench.query(), "2");
  });
}

TEST(Replicator, AppendsNoRepeatOfAWaitingCommand) {
  play_script([](Bench& bench) {
    bench.hold();
    EXPECT_EQ(bench.submit("a", {7, 1}), "");
    EXPECT_EQ(bench.submit("a", {7, 1}), "");
    EXPECT_EQ(bench.count(Record::Kind::kCommand), 1);
    // None of these commands is a repeat: the first has other bytes, and the other two have no key.
    for (const IdempotencyKey key : {IdempotencyKey{7, 1}, IdempotencyKey{}, IdempotencyKey{}})
      bench.submit("b", key);
    bench.submit("c", {8, 1});

    std::string first;
    Fiber repeat = bench.host().scheduler().spawn([&] { first = bench.submit("c", {8, 1}); });
    bench.host().scheduler().spawn([&] { bench.release(); });
    EXPECT_EQ(bench.submit("c", {8, 1}), "4");
    repeat.join();
    EXPECT_EQ(first, "4");
    EXPECT_EQ(bench.count(Record::Kind::kCommand), 5);
  });
}

TEST(Replicator, ReportsASlowCallAndLetsAnotherMemberCoordinate) {
  play_script([](Bench& bench) {
    bench.hold();
    bench.submit("a");
    bench.watch(kTenth * 3);
    EXPECT_FALSE(bench.service().is_unfit());
    bench.watch(kTenth * 2);
    EXPECT_TRUE(bench.service().is_unfit());
    EXPECT_THAT(bench.said, HasSubstr("service_slow call=apply()"));
    EXPECT_THAT(bench.service().trouble(), HasSubstr("apply()"));
    bench.release();
    bench.watch(kTenth);
    EXPECT_FALSE(bench.service().is_unfit());
    EXPECT_TRUE(bench.service().status().is_ready);
  });
}

TEST(Replicator, KeepsItsRoleDuringASlowSave) {
  play_script([](Bench& bench) {
    bench.submit("a");
    bench.hold();
    bench.host().scheduler().spawn([&] { bench.service().compact(); });
    bench.wait(kTenth);
    bench.watch(kTenth * 5);
    EXPECT_THAT(bench.said, HasSubstr("service_slow call=save()"));
    EXPECT_FALSE(bench.service().is_unfit());
    bench.release();
  });
}

}  // namespace
}  // namespace holdfast::testing
