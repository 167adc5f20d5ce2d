#pragma once

// Runs the simulation of a user's state machine inside a GoogleTest test:
//
//   TEST(Store, KeepsItsPromises) { EXPECT_TRUE(holds(simulation(), 300)); }

#include <cstdint>

#include <gtest/gtest.h>

#include "tools/testing/simulation.h"

namespace holdfast::testing {

inline ::testing::AssertionResult holds(const Result& result) {
  return ::testing::AssertionResult(result.passed) << "\n" << result.text;
}

// Executes `seeds` random runs of the simulation, and succeeds if none of them fails.  See
// play_seeds() in tools/testing/runner/plays.h.
inline ::testing::AssertionResult holds(const Definition& simulation, std::uint64_t seeds) {
  return holds(play_seeds(simulation, seeds));
}

}  // namespace holdfast::testing
