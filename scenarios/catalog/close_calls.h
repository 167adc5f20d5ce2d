#pragma once

// Stories in which an entry, or the beginning of a log, depends on one rule alone.  The swarm has
// every one of their faults, but hardly ever in this order.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Who counts as a witness of a recovery: only one member that is left knows of an entry, and those
// who lost their disks hear plenty from everybody else.
RunPlan draw_last_witness(std::uint64_t seed, sim::Profile profile);

// Disks are lost during a first start for which some members are late.
RunPlan draw_first_start_lost_disk(std::uint64_t seed, sim::Profile profile);

// All that was said to fill some positions reaches a member after it has skipped them as truncated.
RunPlan draw_late_fill(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
