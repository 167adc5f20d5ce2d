#pragma once

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Generates the plan of the scenario `broken_disks`.  Disks fail, fill up and stall while LevelDB
// constantly flushes and compacts, both job queues of a disk use it concurrently, and the log is
// truncated.  The network has no faults.
RunPlan draw_broken_disks(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
