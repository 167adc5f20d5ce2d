#pragma once

// The default scenario, `swarm`: which kinds of runs it mixes, and how often.  catalog.h and
// overrides.h declare its other functions.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Returns true if this seed of the swarm runs a service on the log.  That needs code from outside
// this library (scenarios/subjects/services/log_with_service.h); without it, the seed plays the run
// that draw_swarm() returns.
bool swarm_has_service(std::uint64_t seed, sim::Profile profile);

// The runs of the swarm, each with damaged files.
RunPlan draw_damaged_disks(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
