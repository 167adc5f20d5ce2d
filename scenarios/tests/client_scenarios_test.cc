// Tests the production server with simulated clients.  It also tests members whose disk is replaced
// by an older copy of itself.

#include "scenarios/catalog/client_scenarios.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/client/causes.h"
#include "protocol/client/survey.h"

#include "scenarios/catalog/rare_scenarios.h"
#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

constexpr Duration ms(std::int64_t n) {
  return Duration::milliseconds(n);
}

// Counts the trace events and the outcomes of the clients' writes, until the simulator ends the
// faults for the last phase of the run.
class Tally final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent& event) override {
    if (is_healed_) return;
    ++events[event.kind];
    if (event.kind == EventKind::kAnswered) answers += std::string(event.bytes) + "\n";
    if (event.kind == EventKind::kAsked) commands += std::string(event.bytes) + "\n";
    if (event.kind == EventKind::kMembersChanged) versions[event.node] = *event.words.begin();
    if (event.node != NodeId{4}) return;
    if (event.kind == EventKind::kTruncateReturned)
      ++truncations[static_cast<Outcome>(event.words.begin()[1])];
    const std::uint64_t* const words = event.words.begin();
    if (event.kind == EventKind::kAppendCalled) {
      const IdempotencyKey key{words[2], words[3]};
      called_[words[0]] = {event.at, key};
      digests_[key].insert(words[1]);
    }
    if (event.kind != EventKind::kAppendReturned) return;
    // An append by a client that lacks the permission to append is recorded as failed at the
    // instant of its call, and is not counted.  All other appends take a round trip.
    const auto& [called_at, key] = called_.at(words[0]);
    if (called_at == event.at) return;
    // Nor is the refusal of a key that the clients have used for two entries on purpose.
    const auto outcome = static_cast<Outcome>(words[1]);
    if (outcome != Outcome::kFailed || digests_.at(key).size() == 1) ++appends[outcome];
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override { is_healed_ = true; }

  std::map<EventKind, int> events;
  std::map<Outcome, int> appends;
  std::map<Outcome, int> truncations;
  // The version of each machine's member list.
  std::map<NodeId, std::uint64_t> versions;
  // The operator's commands and their results, one per line.
  std::string commands;
  std::string answers;

 private:
  std::map<std::uint64_t, std::pair<Instant, IdempotencyKey>> called_;
  std::map<IdempotencyKey, std::set<std::uint64_t>> digests_;
  bool is_healed_ = false;
};

class ClientScenarios : public testing::Test {
 protected:
  // The plan has three members, of which member 1 coordinates, and no faults.
  ClientScenarios() {
    plan.cluster = draw_clients(1, sim::Profile::kDefault).cluster;
    plan.cluster.clients = {.on = 1, .connections_max = 16};
    plan.cluster.store = StoreKind::kMemory;
    plan.cluster.preferred = 1;
    plan.cluster.newcomers = 0;
    plan.world.nodes = 4;
    plan.world.quorum = 3;
    plan.world.broken_disks_max = 3;
    plan.world.length = Duration::seconds(6);
  }

  void at(std::int64_t time, std::uint8_t node, OperationKind kind, std::uint32_t arg = 1) {
    plan.operations.push_back({.at = ms(time), .node = NodeId{node}, .kind = kind, .arg = arg});
  }

  void suffer(sim::FaultKind kind, std::uint8_t node, std::int64_t arg = 0) {
    plan.faults.push_back(
        {.kind = kind, .at = ms(1000), .duration = ms(60'000), .target = NodeId{node}, .arg = arg});
  }

  void expect_pass() {
    const RunResult result = run(plan, stacks, {.watcher = &tally});
    EXPECT_EQ(result.outcome, RunOutcome::kPassed)
        << (result.violations.empty() ? result.note : result.violations.front().text);
  }

  StackPool stacks;
  RunPlan plan;
  Tally tally;
};

// This dialer imitates a member that refuses the first three connections because it has too many,
// and later ones because they name another cluster, which a retry cannot cure.
class CrowdedDialer final : public protocol_client::Dialer, private Random {
 public:
  Instant now() const override { return now_; }

  void sleep_until(Instant then) override { now_ = then; }

  Random& random() override { return *this; }

  protocol_client::ClientResult<std::unique_ptr<protocol_client::Channel>> open(
      const protocol_client::Address&, const protocol_link::Hello&, Instant) override {
    using protocol_link::Verdict;
    const Verdict verdict = ++calls_ <= 3 ? Verdict::kFull : Verdict::kCluster;
    return tl::unexpected(protocol_client::Failed{.kind = protocol_client::ErrorKind::kRefused,
                                                  .text = std::string(verdict_text(verdict)),
                                                  .cause = protocol_client::cause_of(verdict)});
  }

 private:
  std::uint64_t draw(RandomStream) override { return 0; }

  Instant now_;
  int calls_ = 0;
};

TEST(StatusOfAFullMember, IsAskedForAgainUntilTheTimeIsUp) {
  using protocol_link::Verdict;
  for (const auto& [patience, last] :
       {std::pair(ms(1000), Verdict::kCluster), {ms(60), Verdict::kFull}}) {
    protocol_client::ClientOptions options;
    options.members.push_back({.id = NodeId{1}});
    protocol_client::ClusterClient client(options, std::make_unique<CrowdedDialer>());
    EXPECT_EQ(status_with_retries(client, NodeId{1}, patience).error().text, verdict_text(last));
    EXPECT_LT(client.dialer().now(), Instant() + std::min(patience, ms(400)));
  }
}

TEST_F(ClientScenarios, WritersGetInWhileReadersClientPoolEveryMember) {
  for (const std::uint8_t node : {1, 2, 3})
    at(500, node, OperationKind::kTailAt, 30);
  expect_pass();
  EXPECT_EQ(tally.appends[Outcome::kFailed], 0);
  EXPECT_GT(tally.events[EventKind::kReadEntry], 100);
}

TEST_F(ClientScenarios, WritersGetInWhileAThousandReadersSearchForAPlace) {
  using enum OperationKind;
  plan.world.length = Duration::seconds(3);
  plan.world.network.delay_base = ms(2);
  at(500, 1, kTail, 1000);
  at(1200, 1, kCall, 3);
  at(1500, 2, kStream, 10);
  at(1800, 3, kCallTruncate, 2);
  at(2000, 1, kHold);
  at(2400, 2, kHandOver);
  at(2900, 1, kLeave, 1000);
  expect_pass();
  EXPECT_EQ(tally.appends[Outcome::kFailed], 0);
  EXPECT_EQ(tally.truncations[Outcome::kOk], 1);
  EXPECT_THAT(tally.commands, testing::HasSubstr("retention hold"));
  EXPECT_THAT(tally.answers, testing::Not(testing::HasSubstr("failed")));
}

TEST_F(ClientScenarios, ACoordinatorWithALowDiskHandsOver) {
  suffer(sim::FaultKind::kDiskFull, 1, 1'000'000);
  expect_pass();
  EXPECT_EQ(tally.events[EventKind::kHandedOver], 1);
  EXPECT_EQ(tally.appends[Outcome::kFailed], 0);
}

// The disk fills up so suddenly that a write fails before the coordinator's check of free space
// notices.  The coordinator survives by deleting its ballast, a file that only reserves space.
TEST_F(ClientScenarios, ACoordinatorWhoseDiskIsFilledLivesOnItsBallast) {
  plan.cluster.store = StoreKind::kLevelDb;
  suffer(sim::FaultKind::kDiskFull, 1, 0);
  plan.faults.back().at = ms(1050);
  for (std::int64_t time = 1040; time < 1080; ++time)
    at(time, 1, OperationKind::kCall);
  expect_pass();
  EXPECT_EQ(tally.events[EventKind::kStopped], 0);
  EXPECT_EQ(tally.events[EventKind::kHandedOver], 1);
}

// During the run, the property check named `truthful` also verifies the status that the members
// report.
TEST_F(ClientScenarios, AppendsAreRefusedWhenEveryDiskIsLow) {
  for (const std::uint8_t node : {1, 2, 3})
    suffer(sim::FaultKind::kDiskFull, node, 1'000'000);
  expect_pass();
  EXPECT_GT(tally.appends[Outcome::kFailed], 10);
}

TEST_F(ClientScenarios, ACoordinatorThatEndsFailsNoAppend) {
  for (std::int64_t time = 990; time < 1030; ++time)
    at(time, 1, OperationKind::kCall);
  at(1000, 1, OperationKind::kStop);
  expect_pass();
  EXPECT_GE(tally.events[EventKind::kHandedOver], 1);
  EXPECT_EQ(tally.events[EventKind::kBooted], 4);
  EXPECT_EQ(tally.appends[Outcome::kFailed] + tally.appends[Outcome::kUnknown], 0);
}

TEST_F(ClientScenarios, NothingIsHandedOverToADeadMember) {
  suffer(sim::FaultKind::kRestart, 3);
  at(1010, 3, OperationKind::kHandOver);
  expect_pass();
  EXPECT_EQ(tally.events[EventKind::kHandedOver], 0);
}

TEST_F(ClientScenarios, ANameThatHangsFailsNoAppend) {
  at(500, 2, OperationKind::kBlockName, 60'000);
  at(1000, 2, OperationKind::kCall, 5);
  expect_pass();
  EXPECT_EQ(tally.appends[Outcome::kFailed], 0);
}

TEST_F(ClientScenarios, ANameThatHangsKeepsNoOtherMembersApart) {
  at(500, 2, OperationKind::kBlockName, 60'000);
  suffer(sim::FaultKind::kRestart, 3);
  plan.faults.back().duration = ms(100);
  at(3000, 3, OperationKind::kHandOver);
  expect_pass();
  EXPECT_GE(tally.events[EventKind::kHandedOver], 1);
  EXPECT_EQ(tally.appends[Outcome::kFailed], 0);
}

TEST_F(ClientScenarios, TheOperatorReplacesTheCoordinatorWithAListener) {
  plan.cluster.newcomers = 1;
  plan.world.nodes = 5;
  at(500, 1, OperationKind::kHold);
  at(1000, 4, OperationKind::kMemberReplace, 1);
  at(3000, 2, OperationKind::kCall, 10);
  const auto check = [](Cluster& cluster) {
    EXPECT_EQ(sim::to_string(cluster.lists_in_use().front().members), "2,3,4");
  };
  EXPECT_EQ(run(plan, stacks, {.at_end = check}).outcome, RunOutcome::kPassed);
}

// A hold keeps positions from being truncated.  The property check named `settings` verifies that
// each backup has the holds and retention limits that the operator's commands have set.
TEST_F(ClientScenarios, ABackupAtAMemberThatMissedAListHasTheHolds) {
  // The commands are repeated, because the simulated operator picks the member at which a backup is
  // taken, which is member 3 in one case of twelve.
  for (std::int64_t time = 1000; time < 2500; time += 200)
    at(time, 1, OperationKind::kHold);
  for (std::int64_t time = 2500; time < 5500; time += 50)
    at(time, 1, OperationKind::kBackup);
  plan.faults.push_back({.kind = sim::FaultKind::kFreeze,
                         .at = ms(900),
                         .duration = ms(60'000),
                         .target = NodeId{3},
                         .group = {.nodes = sim::NodeSet::first(3)},
                         .arg = static_cast<std::int64_t>(sim::Direction::kIn)});
  expect_pass();
  EXPECT_LT(tally.versions.at(NodeId{3}), tally.versions.at(NodeId{1}));
  EXPECT_THAT(tally.commands, testing::HasSubstr("retention hold"));
}

TEST_F(ClientScenarios, FoundersOfAnyFormatsMigrateAndFinishTheUpgrade) {
  const auto check = [](Cluster& cluster) {
    for (const std::uint8_t id : {1, 2, 3})
      EXPECT_EQ(cluster.node(NodeId{id})->members().list()->format, kNewestFormat) << int{id};
  };
  plan.world.length = Duration::seconds(1);
  for (const std::uint32_t format : {2, 3, 4}) {
    for (const std::uint32_t odd : {2, 3, 4, 5}) {
      SCOPED_TRACE(std::to_string(format) + " and " + std::to_string(odd));
      plan.cluster.first_format = format;
      plan.cluster.odd_format = odd;
      EXPECT_EQ(run(plan, stacks, {.at_end = check}).outcome, RunOutcome::kPassed);
    }
  }
}

TEST_F(ClientScenarios, AMemberIsReachedOnlyAtItsNewAddress) {
  at(500, 2, OperationKind::kRenumber);
  at(3000, 2, OperationKind::kStop);
  const auto check = [](Cluster& cluster) {
    const AddressBook& addresses = cluster.clients()->addresses();
    EXPECT_EQ(machine_at(addresses.resolve(member_address_of(NodeId{2}))), kNoSuchMachine);
  };
  EXPECT_EQ(run(plan, stacks, {.at_end = check}).outcome, RunOutcome::kPassed);
}

// The removals are repeated, because the simulated operator does not always pass the option --two,
// without which a change that leaves only two members is refused.
TEST_F(ClientScenarios, ARemovedMachineThatKnowsNoPresentMemberAsksForTheList) {
  plan.cluster.newcomers = 1;
  plan.world.nodes = 5;
  plan.world.length = Duration::seconds(12);
  at(500, 1, OperationKind::kHold);
  suffer(sim::FaultKind::kIsolate, 3);
  at(2500, 4, OperationKind::kMemberReplace, 3);
  for (std::int64_t time = 4000; time < 11'000; time += 500)
    at(time, time < 8000 ? 1 : 2, OperationKind::kMemberRemove);
  const auto check = [](Cluster& cluster) {
    EXPECT_EQ(sim::to_string(cluster.lists_in_use().front().members), "4");
    EXPECT_TRUE(cluster.node(NodeId{3})->listener().listens());
  };
  EXPECT_EQ(run(plan, stacks, {.at_end = check}).outcome, RunOutcome::kPassed);
}

TEST_F(ClientScenarios, EveryMistypedAddressIsRefused) {
  plan.world.length = Duration::seconds(12);
  for (std::uint32_t mistake = 0; mistake < 7; ++mistake)
    at(500 + 1500 * mistake, 2, OperationKind::kMemberMistype, mistake);
  expect_pass();
  EXPECT_THAT(tally.answers, testing::HasSubstr("node99-new:7000 does not answer"));
  EXPECT_THAT(tally.answers, testing::HasSubstr("wrong port"));
  EXPECT_THAT(tally.answers, testing::HasSubstr("leads to member 3, not to member 2"));
  EXPECT_THAT(tally.answers, testing::Not(testing::HasSubstr("unknown")));
}

TEST_F(ClientScenarios, DrawnRunsPass) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const RunResult result = run(draw_clients(seed, sim::Profile::kDefault), stacks, {});
    ASSERT_NE(result.outcome, RunOutcome::kViolated)
        << "holdfast-sim replay " << seed
        << " --scenario clients: " << result.violations.front().text;
  }
}

TEST_F(ClientScenarios, AnOlderCopyRecoversWhileOthersRememberMore) {
  plan.faults.push_back({.kind = sim::FaultKind::kStaleCopy,
                         .at = ms(1000),
                         .duration = ms(1000),
                         .target = NodeId{1}});
  expect_pass();
  EXPECT_EQ(tally.events[EventKind::kOlderCopy], 1);
  EXPECT_EQ(tally.events[EventKind::kRegistered], 1);
}

// Member 2 misses a write and votes for the next one.  Its disk is copied, it votes for the missed
// position, and the copy is put back.  The copy lacks that vote but ends at the same position, so
// the loss cannot be detected by comparing the ends of the log.
TEST(OlderCopy, AMissingVoteBelowTheEndIsNoticed) {
  using sim::FaultKind;
  RunPlan plan;
  plan.world.nodes = 3;
  plan.world.quorum = 2;
  plan.world.length = Duration::seconds(8);
  plan.world.profile = sim::Profile::kBeyond;
  plan.cluster.witness_deadline = plan.cluster.resend_min = ms(500);
  plan.cluster.fetch_delay = ms(2000);
  const auto fault = [&](FaultKind kind, std::int64_t at, std::int64_t lasts, std::uint8_t node) {
    plan.faults.push_back(
        {.kind = kind, .at = ms(at), .duration = ms(lasts), .target = NodeId{node}});
  };
  fault(FaultKind::kIsolate, 900, 3000, 3);
  fault(FaultKind::kIsolate, 1000, 50, 2);
  fault(FaultKind::kStaleCopy, 1300, 1000, 2);
  fault(FaultKind::kIsolate, 3000, 5000, 1);
  for (const std::int64_t at : {100, 1010, 1100})
    plan.operations.push_back({.at = ms(at), .node = NodeId{1}});
  plan.operations.push_back({.at = ms(4000), .node = NodeId{3}});
  const auto check = [&](Cluster& cluster) {
    const properties::ChosenLog& chosen = cluster.judge_set().facts().chosen();
    EXPECT_EQ(chosen.find(Position{2})->value.type(), ValueType::kAppend);
    EXPECT_FALSE(chosen.chosen(Position{2}, Value::nop().digest()));
  };
  StackPool stacks;
  maybe(run(plan, stacks, {.at_end = check}).exit_code == 0);
}

TEST_F(ClientScenarios, AnOlderCopyThatNobodyCouldTellEndsInAReportedConflict) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    plan = draw_older_copy_unseen(seed, sim::Profile::kBeyond);
    tally.events.clear();
    expect_pass();
    // The returning member tells the copy, but too late to prevent the conflict.
    EXPECT_EQ(tally.events[EventKind::kOlderCopy], 1) << seed;
    EXPECT_GE(tally.events[EventKind::kStopped], 1) << seed;
  }
}

}  // namespace
}  // namespace holdfast::scenarios
