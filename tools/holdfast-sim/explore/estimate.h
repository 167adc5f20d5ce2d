#pragma once

// Estimates the total number of states that the model checker's running breadth-first search will
// find.

#include <cstdint>
#include <optional>
#include <span>

namespace holdfast::tools {

// `levels` holds the number of states found at depth 0, 1, 2 and so on; the last level is
// incomplete.
//
// The search limits how often each kind of event may happen, which makes the state space finite.
// So the levels grow ever more slowly and then shrink, roughly like a bell curve.  The estimate
// assumes that the ratio of each level to the previous one keeps falling as it did over the last
// few levels.
//
// The result is a guess, not a bound.  Returns nullopt if few states have been found, or if they
// are less than a third of the estimated total.  In measurements on five state spaces of 0.5 to 2
// million states, one estimate was 0.3 times the true number, and all others were 1.0 to 1.7 times
// that number.
std::optional<std::uint64_t> states_expected(std::span<const std::uint64_t> levels);

}  // namespace holdfast::tools
