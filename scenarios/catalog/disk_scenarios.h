#pragma once

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Generates the plan (settings, faults and operations) of one simulated run of the scenario
// `broken_disks`.  Disks fail, fill up and stall.  Meanwhile LevelDB constantly flushes and
// compacts, synced writes run concurrently with reads and deletions, and the log is truncated.  The
// network has no faults.
RunPlan draw_broken_disks(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
