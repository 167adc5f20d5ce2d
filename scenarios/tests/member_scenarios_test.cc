// Tests runs in which the cluster's membership changes while faults of all kinds occur.
// `holdfast-sim run change_members` runs this scenario with many more seeds.

#include "scenarios/catalog/member_scenarios.h"

#include <cstdint>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

TEST(MemberScenarios, any_members_become_any_others) {
  StackPool stacks;
  std::uint64_t lists = 0;
  std::uint64_t decided = 0;
  constexpr std::uint64_t kSeeds = 1500;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    RunHooks hooks;
    hooks.at_end = [&](Cluster& cluster) {
      lists += cluster.judge_set().facts().chosen().lists().rbegin()->first;
    };
    const RunPlan plan = draw_change_members(seed, sim::Profile::kDefault);
    // A run that has lost too many disks waits until its limit, so a lower limit is tried first.
    RunPlan impatient = plan;
    impatient.liveness_events_max /= 40;
    RunResult result = run(impatient, stacks, hooks);
    constexpr int kLivenessFailed = 11;
    if (result.exit_code == kLivenessFailed) result = run(plan, stacks);
    ASSERT_NE(result.outcome, RunOutcome::kViolated)
        << "holdfast-sim replay " << seed
        << " --scenario change_members: " << result.violations.front().text;
    decided += result.outcome == RunOutcome::kPassed ? 1 : 0;
  }
  // Without enough changes and enough passed runs, the test would show nothing.
  EXPECT_GT(lists, kSeeds);
  EXPECT_GT(decided, kSeeds * 9 / 10);
}

// A run without spare machines that could join has only one member list, the initial one.
TEST(MemberScenarios, seeds_without_newcomers_keep_their_first_list) {
  StackPool stacks;
  RunPlan plan = draw_change_members(3, sim::Profile::kDefault);
  plan.cluster.newcomers = 0;
  std::erase_if(plan.operations, [](const Operation& operation) {
    return operation.kind == OperationKind::kChange;
  });
  RunHooks hooks;
  std::uint64_t version = 0;
  hooks.at_end = [&](Cluster& cluster) {
    version = cluster.judge_set().facts().chosen().lists().rbegin()->first;
  };
  EXPECT_NE(run(plan, stacks, hooks).outcome, RunOutcome::kViolated);
  EXPECT_EQ(version, 1u);
}

// A plan that changes the members but has no spare machines (newcomers) must be invalid, so that it
// is never tried while a failing plan is being minimised.
TEST(MemberScenarios, a_change_needs_newcomers) {
  RunPlan plan = draw_change_members(3, sim::Profile::kDefault);
  ASSERT_EQ(validate(plan), "");
  plan.cluster.newcomers = 0;
  EXPECT_THAT(validate(plan), testing::HasSubstr("needs log.newcomers"));
}

}  // namespace
}  // namespace holdfast::scenarios
