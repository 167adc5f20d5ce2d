#include "scenarios/catalog/restore_scenarios.h"

#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

TEST(RestoreScenarios, TakeEveryWayAndPass) {
  StackPool stacks;
  std::set<std::string> ways;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const RunResult result = run(draw_restores(seed, sim::Profile::kDefault), stacks);
    ASSERT_EQ(result.outcome, RunOutcome::kPassed)
        << "seed " << seed << ": "
        << (result.violations.empty() ? result.note : result.violations.front().describe());
    for (const ObservationCount& way : result.observations)
      ways.insert(way.name);
  }
  EXPECT_THAT(ways,
              testing::UnorderedElementsAre("clients keep their files",
                                            "clients need new files",
                                            "the old cluster is put back",
                                            "it is too late to put the old cluster back"));
}

}  // namespace
}  // namespace holdfast::scenarios
