// After a recovery scenario the log must work: an append is acknowledged,
// and every member that the simulator frees of faults at the end of the run votes.

#include "scenarios/catalog/recovery_scenarios.h"

#include <array>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

// These runs are much slower under ASan, and fewer of them find the same memory errors.
#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t kHours = 1;
#else
constexpr std::uint64_t kHours = 6;
#endif

// Counts how often the runs of a test reached each coverage point (a marker on a rare
// path of the code).
struct Account {
  PointCounts points{};

  bool reached(Point point) const { return points[static_cast<std::size_t>(point)] > 0; }
};

void expect_passes(const RunPlan& plan, std::string_view which, Account& account) {
  StackPool stacks;
  const RunResult result = run(plan, stacks);
  EXPECT_EQ(result.outcome, RunOutcome::kPassed)
      << which << ", seed " << plan.world.seed << ": " << result.note;
  for (const properties::Violation& violation : result.violations)
    ADD_FAILURE() << which << ", seed " << plan.world.seed << ": " << violation.describe();
  for (std::size_t i = 0; i < account.points.size(); ++i)
    account.points[i] += result.points[i];
}

// Each scenario must reach the rare code paths that it is written for.  `points` lists the markers
// on these paths.
TEST(RecoveryScenarios, ReachWhatTheyAreAbout) {
  struct Case {
    RunPlan (*draw)(std::uint64_t, sim::Profile);
    std::vector<Point> points;
  };

  const std::array<Case, 2> cases{{
      {draw_recovery_outnumbered, {Point::kOutnumbered, Point::kRenumberedVoting}},
      {draw_first_start, {Point::kStartingAll, Point::kVotingFirst, Point::kVotingFollows}},
  }};
  for (const Case& story : cases) {
    Account account;
    std::string name;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
      const RunPlan plan = story.draw(seed, sim::Profile::kDefault);
      name = plan.scenario;
      expect_passes(plan, name, account);
    }
    for (const Point point : story.points) {
      EXPECT_TRUE(account.reached(point))
          << name << " does not reach " << points()[static_cast<std::size_t>(point)].name;
    }
  }
}

// The seeds cover every kind of crash at every step of a recovery.
TEST(RecoveryScenarios, TheLogWorksAfterACrashAtEveryStepOfARecovery) {
  Account account;
  constexpr std::uint64_t kRuns = 4 * 48;
  for (std::uint64_t seed = 0; seed < kRuns; ++seed)
    expect_passes(
        draw_recovery_crash_steps(seed, sim::Profile::kDefault), "recovery_crash_steps", account);
  EXPECT_TRUE(account.reached(Point::kRecoveryResumed));
  // The recovery must finish in nearly all runs.  Ten exceptions are allowed, because in some runs
  // the recovering member is not among the machines that the simulator frees of faults at the end.
  EXPECT_GE(account.points[static_cast<std::size_t>(Point::kRecoveryDone)], kRuns - 10);
}

TEST(RecoveryScenarios, AMemberPerMinuteForAnHour) {
  Account account;
  for (std::uint64_t seed = 1; seed <= kHours; ++seed)
    expect_passes(draw_recovery_hour(seed, sim::Profile::kDefault), "wipe_hour", account);
  // Nearly all of the 60 disks that are lost in each hour must have been recovered.
  EXPECT_GE(account.points[static_cast<std::size_t>(Point::kRecoveryDone)], kHours * 55);
}

// No disk is left that knows the log's contents, so no member may vote.  They stay EMPTY, and tell
// the operator that the log must be initialised.
TEST(RecoveryScenarios, AfterTheLossOfEveryDiskNobodyMakesUpALog) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RunHooks hooks;
    hooks.at_end = [seed](Cluster& cluster) {
      for (std::uint8_t id = 1; id <= 3; ++id) {
        const Node* node = cluster.node(NodeId{id});
        ASSERT_NE(node, nullptr) << "seed " << seed;
        EXPECT_EQ(node->image().metadata().status, Status::kEmpty) << "seed " << seed;
        EXPECT_EQ(node->recovery().wait, RecoveryReport::Wait::kInitialise) << "seed " << seed;
      }
    };
    StackPool stacks;
    const RunPlan plan = draw_recovery_all_disks(seed, sim::Profile::kBeyond);
    const RunResult result = run(plan, stacks, hooks);
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << "seed " << seed << ": " << result.note;
  }
}

}  // namespace
}  // namespace holdfast::scenarios
