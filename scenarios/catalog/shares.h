#pragma once

// Draws operations from a table that says how common each kind is.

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
// They are not sorted.
void add_shares(std::vector<Operation>& operations,
                std::span<const Share> shares,
                const RunPlan& plan,
                const sim::KeyedRandom& key);

}  // namespace holdfast::scenarios
