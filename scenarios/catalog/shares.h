#pragma once

// Draws operations from a table that says how common each kind is, and how long a run goes on.

#include <cstdint>
#include <span>
#include <vector>

#include "sim/plan/keyed_random.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// A kind of operation, the percentage of runs that have it, and the limits on its number in a run
// and on its argument.
struct Share {
  OperationKind kind;
  std::int64_t percent;
  std::int64_t times_max;
  std::int64_t arg_max;
};

// Adds operations at random times of the plan's first phase, and at random members and listeners.
// They are not sorted.  Each kind occurs up to `repeats` times as often as its share says.
void add_shares(std::vector<Operation>& operations,
                std::span<const Share> shares,
                const RunPlan& plan,
                const sim::KeyedRandom& key,
                std::int64_t repeats = 1);

// Returns `count` drawn kinds of `shares`, each with the percentage 100.
std::vector<Share> few_of(std::span<const Share> shares,
                          std::size_t count,
                          const sim::KeyedRandom& key);

// Returns by how much the first phase of a seed is stretched, at the same rates of faults and
// operations.  That is 1 for most seeds.
std::int64_t length_factor(std::uint64_t seed);

}  // namespace holdfast::scenarios
