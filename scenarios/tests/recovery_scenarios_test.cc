// After one recovery scenario, or several in a row, the log must work: an append is acknowledged,
// and every member that the simulator frees of faults at the end of the run votes.

#include "scenarios/catalog/recovery_scenarios.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

#ifdef __SANITIZE_ADDRESS__
// The numbers of seeds are divided by kThinning under ASan, which makes these tests much slower.
// Fewer seeds find the same memory errors.
constexpr std::uint64_t kThinning = 6;
#else
constexpr std::uint64_t kThinning = 1;
#endif

using Chain = std::vector<const RecoveryScenario*>;

std::string name_of(const Chain& chain) {
  std::string name;
  for (const RecoveryScenario* story : chain)
    name += (name.empty() ? "" : " + ") + std::string(story->name);
  return name;
}

// Counts the runs of a test, and how often they reached each coverage point (a marker on a rare
// path of the code).
struct Account {
  std::uint64_t runs = 0;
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
  ++account.runs;
  for (std::size_t i = 0; i < account.points.size(); ++i)
    account.points[i] += result.points[i];
}

// The cluster has five members, because some of the scenarios need that many.
void expect_works_after(const Chain& chain, std::uint64_t seed, Account& account) {
  constexpr int kMembers = 5;
  expect_passes(draw_recovery_chain(chain, seed, kMembers), name_of(chain), account);
}

// ---- One scenario.

TEST(RecoveryScenarios, TheLogWorksAfterEach) {
  Account account;
  constexpr std::uint64_t kSeeds = 24 / kThinning;
  for (const RecoveryScenario& story : recovery_scenarios()) {
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed)
      expect_works_after({&story}, seed, account);
  }
  EXPECT_EQ(account.runs, 8 * kSeeds);
}

// Each scenario must reach the rare code paths that it is written for.  `points` lists the markers
// on these paths.
TEST(RecoveryScenarios, ReachWhatTheyAreAbout) {
  struct Case {
    RunPlan (*draw)(std::uint64_t, sim::Profile);
    std::vector<Point> points;
  };

  const std::array<Case, 8> cases{{
      {draw_recovery_under_load,
       {Point::kRecoveryBegins,
        Point::kRecoveryCloses,
        Point::kRecoveryBallots,
        Point::kRecoveryDone}},
      {draw_recovery_crash_steps, {Point::kRecoveryResumed}},
      {draw_recovery_wiped_again, {Point::kRecoveryBegins, Point::kRecoveryDone}},
      {draw_recovery_dead_votes, {Point::kFormerIncarnation, Point::kVoteForgotten}},
      {draw_recovery_deposed_writer, {Point::kStepDownRejected, Point::kRecoveryDone}},
      {draw_recovery_truncation, {Point::kTombstoneStored, Point::kRecoveryDone}},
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

// ---- Several scenarios in a row.

std::vector<Chain> chains_of_two() {
  std::vector<Chain> chains;
  for (const RecoveryScenario& first : recovery_scenarios()) {
    for (const RecoveryScenario& second : recovery_scenarios()) {
      if (!second.from_nothing) chains.push_back({&first, &second});
    }
  }
  return chains;
}

TEST(RecoveryScenarios, TheLogWorksAfterEveryOrderedPair) {
  Account account;
  constexpr std::uint64_t kSeeds = kThinning == 1 ? 3 : 1;
  for (const Chain& chain : chains_of_two()) {
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed)
      expect_works_after(chain, seed, account);
  }
  EXPECT_EQ(account.runs, kSeeds * 8 * 7);
}

// Draws a chain of three scenarios from the seed.
Chain draw_triple(std::uint64_t seed) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("triple");
  const auto stories = recovery_scenarios();
  const auto repeatable = static_cast<std::uint64_t>(
      std::ranges::count(stories, false, &RecoveryScenario::from_nothing));
  Chain chain{&stories[sim::below(key.draw(0), stories.size())]};
  std::vector<const RecoveryScenario*> later;
  for (const RecoveryScenario& story : stories) {
    if (!story.from_nothing) later.push_back(&story);
  }
  chain.push_back(later[sim::below(key.draw(1), repeatable)]);
  chain.push_back(later[sim::below(key.draw(2), repeatable)]);
  return chain;
}

void expect_works_after_triples(std::uint64_t first_seed, std::uint64_t seeds) {
  Account account;
  for (std::uint64_t seed = first_seed; seed < first_seed + seeds; ++seed)
    expect_works_after(draw_triple(seed), seed, account);
  EXPECT_TRUE(account.reached(Point::kRenumberedVoting));
  EXPECT_TRUE(account.reached(Point::kVoteForgotten));
}

TEST(RecoveryScenarios, TheLogWorksAfterDrawnTriples) {
  expect_works_after_triples(1, 300 / kThinning);
}

TEST(RecoveryScenariosLong, TheLogWorksAfterTenThousandTriples) {
  expect_works_after_triples(1000, 10'000 / kThinning);
}

// ---- Scenarios that cannot be chained.

TEST(RecoveryScenarios, AMemberPerMinuteForAnHour) {
  Account account;
  constexpr std::uint64_t kHours = kThinning == 1 ? 6 : 1;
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
