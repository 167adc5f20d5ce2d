// The log's two main properties, NoHoles and Agreement, as properties of RapidCheck.  Each case is
// a whole simulated run, with generated calls, crashes, partitions, lost disks, and truncations
// during a catch-up.  A failing case is shrunk, and saved as a plan file for `holdfast-sim replay`.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include "scenarios/catalog/durations.h"
#include "scenarios/plan/plan_file.h"
#include "scenarios/plan/plan_items.h"
#include "scenarios/run.h"
#include "scenarios/tests/shrink_for_test.h"
#include "scenarios/tests/uniform_for_test.h"

namespace holdfast::scenarios::log_properties {
namespace {

using sim::FaultKind;
using ::testing::HasSubstr;

// --- The cases.

constexpr std::int64_t kRunMs = 2000;
const std::vector<FaultKind> kCrashKinds{
    FaultKind::kCrashLost, FaultKind::kCrashPrefix, FaultKind::kCrashTorn};

// Calls and faults that belong together.  RapidCheck shrinks a case by removing its episodes.
struct Episode {
  std::vector<sim::Fault> faults = {};
  std::vector<Operation> operations = {};

  friend std::ostream& operator<<(std::ostream& out, const Episode& episode) {
    for (const sim::Fault& fault : episode.faults)
      out << fault << "; ";
    for (const Operation& operation : episode.operations)
      out << operation << "; ";
    return out;
  }
};

NodeId any_member(int members) {
  return NodeId{static_cast<std::uint8_t>(*uniform(1, members + 1))};
}

Duration any_ms(std::int64_t from, std::int64_t to) {
  return ms(*uniform(from, to));
}

Episode draw_call(int members) {
  const auto kind = *rc::gen::weightedElement<OperationKind>({{2, OperationKind::kElect},
                                                              {8, OperationKind::kAppend},
                                                              {1, OperationKind::kTruncate},
                                                              {4, OperationKind::kRead},
                                                              {2, OperationKind::kCatchUp},
                                                              {1, OperationKind::kBarrier}});
  return {.operations = {{any_ms(1, kRunMs), any_member(members), kind, *uniform(1u, 8u)}}};
}

Episode draw_fault_of(const std::vector<FaultKind>& kinds, int members) {
  sim::Fault fault{.kind = *rc::gen::elementOf(kinds), .at = any_ms(1, kRunMs)};
  fault.duration = any_ms(1, 400);
  fault.arg = sim::info(fault.kind).arg_min;
  if (fault.kind == FaultKind::kSplit) {
    fault.group.nodes = sim::NodeSet{*uniform(1u, (1u << members) - 1)};
  } else {
    fault.target = any_member(members);
  }
  return {.faults = {fault}};
}

// One member misses many entries, and then gets a new one, so that its copy has a hole.  While it
// fetches the missing entries, it reads across them, and another member truncates the log.
Episode draw_truncated_catch_up(int members) {
  const NodeId late = any_member(members);
  const NodeId writer{static_cast<std::uint8_t>(late.value % members + 1)};
  const Duration gone = any_ms(1, kRunMs - 300);
  const Duration back = gone + ms(200);
  return {
      .faults = {{FaultKind::kIsolate, gone, back - gone, late}},
      .operations = {{gone + ms(1), writer, OperationKind::kAppend, 12},
                     {gone + ms(100), writer, OperationKind::kAppend, 12},
                     {back + ms(1), writer, OperationKind::kAppend, 1},
                     {back + ms(1), late, OperationKind::kCatchUp, 1},
                     {back + any_ms(1, 60), late, OperationKind::kRead, *uniform(2u, 25u)},
                     {back + any_ms(1, 20), writer, OperationKind::kTruncate, *uniform(1u, 6u)}}};
}

rc::Gen<Episode> any_episode(int members) {
  const auto fault_of = [members](const std::vector<FaultKind>& kinds) {
    return rc::gen::exec([members, kinds] { return draw_fault_of(kinds, members); });
  };
  return rc::gen::noShrink(rc::gen::weightedOneOf<Episode>(
      {{24, rc::gen::exec([members] { return draw_call(members); })},
       {3, fault_of(kCrashKinds)},
       {3, fault_of({FaultKind::kSplit, FaultKind::kIsolate, FaultKind::kCut})},
       {1, fault_of({FaultKind::kWipe})},
       {2, rc::gen::exec([members] { return draw_truncated_catch_up(members); })}}));
}

RunPlan draw_case() {
  RunPlan plan{.scenario = "rapidcheck"};
  plan.world.seed = *rc::gen::noShrink(uniform<std::uint64_t>(1, 1'000'000));
  const int members = plan.world.seed % 4 == 0 ? 5 : 3;
  plan.world.nodes = members;
  plan.world.quorum = members / 2 + 1;
  plan.world.length = ms(kRunMs);
  // Commits are slow and fetches small, so that a fault often meets one of them under way.
  plan.world.disk.commit.base = ms(2);
  plan.world.network.delay_base = ms(1);
  plan.cluster.fetch_positions_max = 1;
  plan.cluster.store = plan.world.seed % 3 == 0 ? StoreKind::kLevelDb : StoreKind::kMemory;
  for (const Episode& episode : *rc::gen::container<std::vector<Episode>>(any_episode(members))) {
    std::ranges::copy(episode.faults, std::back_inserter(plan.faults));
    std::ranges::copy(episode.operations, std::back_inserter(plan.operations));
  }
  return plan;
}

// --- What really happens in a case.  The simulator skips a fault that a quorum could not survive.

constexpr const char* kCrash = "a crash";
constexpr const char* kPartition = "a partition";
constexpr const char* kLostDisk = "a lost disk";
constexpr const char* kTruncatedCatchUp = "a truncation during a catch-up";
constexpr const char* kEntryRead = "a read that returns entries";

class Happenings final : public sim::Observer {
 public:
  std::set<std::string> seen;

 private:
  struct CatchUp {
    std::uint64_t from = 0;
    bool is_overtaken = false;
  };

  void on_event(const sim::TraceEvent& event) override {
    const std::uint64_t first_word = event.words.size() == 0 ? 0 : *event.words.begin();
    if (event.kind == EventKind::kReadEntry) seen.insert(kEntryRead);
    if (event.kind == EventKind::kCatchingUp) catch_ups_[event.node] = {.from = first_word};
    if (event.kind == EventKind::kCaughtUp && catch_ups_[event.node].is_overtaken)
      seen.insert(kTruncatedCatchUp);
    if (event.kind != EventKind::kBegin) return;
    for (auto& [node, catch_up] : catch_ups_)
      catch_up.is_overtaken |= node != event.node && first_word > catch_up.from;
  }

  void on_fault(const sim::FaultNote& note) override {
    if (note.moment != sim::FaultMoment::kBegan) return;
    if (std::ranges::count(kCrashKinds, note.fault.kind) != 0) seen.insert(kCrash);
    if (note.fault.kind == FaultKind::kSplit) seen.insert(kPartition);
    if (note.fault.kind == FaultKind::kWipe) seen.insert(kLostDisk);
  }

  void on_life(const sim::LifeNote& /*note*/) override {}

  void on_point(NodeId /*node*/, Point /*point*/) override {}

  void on_heal(Instant /*at*/, sim::NodeSet /*core*/) override {}

  std::map<NodeId, CatchUp> catch_ups_;
};

// --- The properties.

// A property fails if its judge in properties/ objects to a run.
struct LogProperty {
  std::string name;
  std::string judge;
};

const LogProperty kNoHoles{"NoHoles", "no_holes"};
const LogProperty kAgreement{"Agreement", "agreement"};

std::optional<properties::Violation> violation_of(const LogProperty& property,
                                                  const RunResult& result) {
  const auto found =
      std::ranges::find(result.violations, property.judge, &properties::Violation::property);
  return found == result.violations.end() ? std::nullopt : std::optional(*found);
}

RunResult play_plan(const RunPlan& plan, sim::Observer* watcher = nullptr) {
  StackPool stacks;
  return run(plan, stacks, {.watcher = watcher});
}

std::string plan_path(const LogProperty& property) {
  return "holdfast-failures/" + property.name + ".plan";
}

// RapidCheck can only remove episodes.  The simulator's shrinker then also removes their parts, and
// simplifies the settings.
std::string shrink_and_save(const LogProperty& property, const RunPlan& failing) {
  const RunPlan plan = shrink_while(failing, [&](const RunPlan& candidate) {
    const auto violation = violation_of(property, play_plan(candidate));
    return violation ? std::optional(
                           FailurePoint{Duration::nanoseconds(violation->time_ns), violation->seq})
                     : std::nullopt;
  });
  const std::string what = violation_of(property, play_plan(plan)).value().describe();
  std::filesystem::create_directories("holdfast-failures");
  std::ofstream(plan_path(property)) << save_plan_file(plan, std::nullopt, what);
  std::ostringstream text;
  text << what << "\nshrunk to: " << Episode{plan.faults, plan.operations}
       << "\nreplay: holdfast-sim replay " << plan_path(property) << "\n";
  return text.str();
}

using Change = std::function<void(RunPlan&)>;

// Checks the property on generated cases, each changed by `change`.  The property also fails if one
// of the things that it is meant to cover has happened in no case.
::testing::AssertionResult check(const LogProperty& property,
                                 const rc::detail::TestParams& params,
                                 const Change& change) {
  std::map<std::string, int> cases{
      {kCrash, 0}, {kPartition, 0}, {kLostDisk, 0}, {kTruncatedCatchUp, 0}, {kEntryRead, 0}};
  std::optional<RunPlan> failing;
  const auto one_case = [&] {
    RunPlan plan = draw_case();
    change(plan);
    Happenings happenings;
    const RunResult result = play_plan(plan, &happenings);
    if (const auto violation = violation_of(property, result)) {
      failing = plan;
      RC_FAIL(violation->describe());
    }
    RC_PRE(result.outcome != RunOutcome::kUndecided);
    for (const std::string& what : happenings.seen)
      ++cases[what];
  };
  const auto result = rc::detail::checkTestable(one_case, rc::detail::TestMetadata(), params);
  std::ostringstream text;
  rc::detail::printResultMessage(result, text);
  text << "\nRC_PARAMS=seed=" << params.seed << " repeats these cases\n";
  if (failing)
    return ::testing::AssertionFailure() << text.str() << shrink_and_save(property, *failing);
  bool holds = result.is<rc::detail::SuccessResult>();
  for (const auto& [what, count] : cases) {
    text << what << " occurred in " << (count == 0 ? "no" : std::to_string(count)) << " cases\n";
    holds = holds && count > 0;
  }
  return ::testing::AssertionResult(holds) << text.str();
}

// The environment variable RC_PARAMS sets the seed, which CI fixes, and the number of cases.
void expect_holds(const LogProperty& property) {
  const auto result = check(property, rc::detail::configuration().testParams, [](RunPlan&) {});
  EXPECT_TRUE(result);
  if (result) std::cout << result.message();
}

TEST(LogProperty, NoHoles) {
  expect_holds(kNoHoles);
}

TEST(LogProperty, Agreement) {
  expect_holds(kAgreement);
}

// --- The properties can fail.

rc::detail::TestParams seeded(int cases) {
  rc::detail::TestParams params;
  params.seed = 1;
  params.maxSuccess = cases;
  return params;
}

// The plan file must be small, must fail by itself, and must pass without the bug.
void expect_found(LogProperty property, const Change& plant, const Change& repair) {
  property.name += "-planted";
  const auto result = check(property, seeded(300), plant);
  ASSERT_FALSE(result) << "the planted bug was not found";
  ASSERT_THAT(result.message(), HasSubstr("replay " + plan_path(property)));
  std::cout << result.message();
  std::ostringstream text;
  text << std::ifstream(plan_path(property)).rdbuf();
  RunPlan plan = parse_plan_file(text.str()).value().plan;
  EXPECT_LE(item_count(plan), 8);
  EXPECT_TRUE(violation_of(property, play_plan(plan)));
  repair(plan);
  EXPECT_EQ(play_plan(plan).outcome, RunOutcome::kPassed);
}

// In the Mesos log, a coordinator that is refused stays elected and takes the winner's ballot.
void plant_ballot_theft(RunPlan& plan) {
  plan.cluster.mesos_compat.d3 = true;
  plan.cluster.careless_clients = 1;
  plan.cluster.window = 1;
}

TEST(LogProperty, AgreementFailsIfACoordinatorStealsABallot) {
  expect_found(
      kAgreement, plant_ballot_theft, [](RunPlan& plan) { plan.cluster.mesos_compat.d3 = false; });
}

TEST(LogProperty, NoHolesFailsIfACoordinatorStealsABallot) {
  expect_found(
      kNoHoles, plant_ballot_theft, [](RunPlan& plan) { plan.cluster.mesos_compat.d3 = false; });
}

TEST(LogProperty, FailsIfAKindOfFaultNeverOccurs) {
  const auto result = check(kNoHoles, seeded(10), [](RunPlan& plan) {
    plan.faults.clear();
    std::erase_if(plan.operations,
                  [](const Operation& each) { return each.kind == OperationKind::kTruncate; });
  });
  EXPECT_FALSE(result);
  for (const std::string what : {kCrash, kPartition, kLostDisk, kTruncatedCatchUp})
    EXPECT_THAT(result.message(), HasSubstr(what + " occurred in no cases"));
}

}  // namespace
}  // namespace holdfast::scenarios::log_properties
