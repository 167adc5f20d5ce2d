#pragma once

// Generates the random faults of a run, arranged in the pattern that ScheduleOptions::style
// (options.h) selects.

#include <cstdint>
#include <vector>

#include "sim/plan/faults.h"
#include "sim/plan/keyed_random.h"
#include "sim/plan/options.h"

namespace holdfast::sim {

// Returns the faults ordered by time; each is valid for these options.  The random fields of a
// fault depend only on the seed, the fault's class (FaultClass, such as crashes or pauses) and its
// number within that class, so disabling one class does not change the faults of the others.
//
// Requires: validate(options) reports no error.
std::vector<Fault> draw_faults(const WorldOptions& options);

// Returns one fault of this kind, with the length, target and other fields that `key` gives.
Fault draw_fault(const WorldOptions& options, FaultKind kind, Duration at, KeyedRandom key);

}  // namespace holdfast::sim
