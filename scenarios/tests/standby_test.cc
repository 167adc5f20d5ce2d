// Tests a standby, a member that appends nothing and keeps copying the log, while the log is
// truncated all the time.

#include <array>

#include <gtest/gtest.h>

#include "scenarios/catalog/catalog.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t kStandbySeeds = 20;
#else
constexpr std::uint64_t kStandbySeeds = 100;
#endif

TEST(Standby, ReadsNoHoleAndIsRefusedForAReason) {
  const Scenario* scenario = find_scenario("standby");
  ASSERT_NE(scenario, nullptr);
  StackPool stacks;
  PointCounts reached{};
  for (std::uint64_t seed = 1; seed <= kStandbySeeds; ++seed) {
    const RunResult result = run(scenario->draw(seed, sim::Profile::kDefault), stacks);
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << "seed " << seed << ": " << result.note;
    for (const properties::Violation& violation : result.violations)
      ADD_FAILURE() << "seed " << seed << ": " << violation.describe();
    for (std::size_t i = 0; i < reached.size(); ++i)
      reached[i] += result.points[i];
  }
  // The test would notice nothing if the truncations did not race with the standby's reads.
  for (const Point point : {Point::kCopyRetried, Point::kBarrierWaits, Point::kTombstoneStored}) {
    EXPECT_GT(reached[static_cast<std::size_t>(point)], 0)
        << points()[static_cast<std::size_t>(point)].name;
  }
}

}  // namespace
}  // namespace holdfast::scenarios
