#pragma once

// Simulator scenarios in which members lose their disks and recover (docs/internals/protocol.md,
// section 9), in orders that the random scenario `wipes` hardly ever produces.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// All three members lose their disks.  Recovery is impossible, and no member may start a new log.
RunPlan draw_recovery_all_disks(std::uint64_t seed, sim::Profile profile);

// One of five members loses its disk every minute, for an hour, while a client appends.
RunPlan draw_recovery_hour(std::uint64_t seed, sim::Profile profile);

// catalog.cc describes these three.
RunPlan draw_recovery_crash_steps(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_outnumbered(std::uint64_t seed, sim::Profile profile);
RunPlan draw_first_start(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
