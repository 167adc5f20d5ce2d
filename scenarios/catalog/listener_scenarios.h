#pragma once

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Generates the plan (settings, faults and operations) of one simulated run of the scenario
// `listeners`.  Sixty listeners (nodes without a vote) copy the log from five members and from each
// other.  Meanwhile nodes crash, lose their disks, are disconnected or become members, sometimes
// many at once.
RunPlan draw_listeners(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
