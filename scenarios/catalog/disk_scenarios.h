#pragma once

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Disks that fail, fill up and stall under databases that flush and compact all the time, while
// both lanes are inside LevelDB and the log is truncated.  The network is quiet.
RunPlan draw_broken_disks(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
