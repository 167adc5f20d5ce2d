// Each scenario must reach the situation that it is written for, and must pass.

#include "scenarios/catalog/close_calls.h"

#include <functional>

#include <gtest/gtest.h>

#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

constexpr std::uint64_t kCloseCallSeeds = 100;

// Runs the scenario's seeds, which must all pass.  Returns the number of runs for which `happened`
// is true.
std::uint64_t seeds_in_which(RunPlan (*draw)(std::uint64_t, sim::Profile),
                             const std::function<bool(const RunResult&)>& happened) {
  StackPool stacks;
  std::uint64_t count = 0;
  for (std::uint64_t seed = 1; seed <= kCloseCallSeeds; ++seed) {
    const RunResult result = run(draw(seed, sim::Profile::kDefault), stacks);
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << "seed " << seed << ": " << result.note;
    for (const properties::Violation& violation : result.violations)
      ADD_FAILURE() << "seed " << seed << ": " << violation.describe();
    count += happened(result) ? 1 : 0;
  }
  return count;
}

bool has_reached(const RunResult& result, Point point) {
  return result.points[static_cast<std::size_t>(point)] > 0;
}

bool lost_a_disk(const RunResult& result) {
  return result.counters.injected_of(sim::FaultKind::kWipe) > 0;
}

TEST(CloseCalls, MembersRecoverAmongAnswersThatMustNotCount) {
  const auto misled = [](const RunResult& result) {
    return lost_a_disk(result) && has_reached(result, Point::kRecoveryResumed) &&
           has_reached(result, Point::kStaleAnswer) && has_reached(result, Point::kDuplicateAnswer);
  };
  EXPECT_GE(seeds_in_which(draw_last_witness, misled), kCloseCallSeeds / 10);
}

TEST(CloseCalls, DisksAreLostBeforeAnybodyVotes) {
  const auto started = [](const RunResult& result) {
    return lost_a_disk(result) && has_reached(result, Point::kVotingFirst);
  };
  EXPECT_GE(seeds_in_which(draw_first_start_lost_disk, started), kCloseCallSeeds / 2);
}

TEST(CloseCalls, TheNoticeOfAFillFindsATombstone) {
  const auto late = [](const RunResult& result) {
    return has_reached(result, Point::kTombstoneStored) && has_reached(result, Point::kLearnedLate);
  };
  EXPECT_GE(seeds_in_which(draw_late_fill, late), kCloseCallSeeds / 10);
}

}  // namespace
}  // namespace holdfast::scenarios
