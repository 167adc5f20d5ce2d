#pragma once

// Runs the simulation of a user's service or state machine inside a GoogleTest test
// (docs/test/property-tests.md):
//
//   TEST(Store, SurvivesFaults) { EXPECT_TRUE(holds(simulation(), 300)); }
//   TEST(Store, SurvivesEverySchedule) { EXPECT_TRUE(holds(play_schedules(simulation()))); }

#include <cstdint>
#include <iostream>

#include <gtest/gtest.h>

#include "tools/testing/simulation.h"

namespace holdfast::testing {

// Converts `result` to an assertion's result.  GoogleTest prints an assertion's text only if it
// fails, so this function prints the text of a success itself.  That text says how much was tested
// and what was turned off.
inline ::testing::AssertionResult holds(const Result& result) {
  if (result.passed) std::cout << result.text << std::flush;
  return ::testing::AssertionResult(result.passed) << "\n" << result.text;
}

// Executes `seeds` random runs of the simulation, and succeeds if none of them fails.  See
// play_seeds() in tools/testing/runner/plays.h.
inline ::testing::AssertionResult holds(const Definition& simulation, std::uint64_t seeds) {
  return holds(play_seeds(simulation, seeds));
}

}  // namespace holdfast::testing
