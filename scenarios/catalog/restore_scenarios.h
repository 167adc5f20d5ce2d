#pragma once

// The scenario `restores`, in which restores replace the cluster while its clients keep running.
// The plan has only settings and faults; scenarios/restores draws the operator's steps as it goes.

#include <cstdint>

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/transform.h"

namespace holdfast::scenarios {

RunPlan draw_restores(std::uint64_t seed, sim::Profile profile);

// Says how such a plan may be transformed.
Leeway leeway_of_restores(Duration gap_max);

// Returns true if this seed of the default run plays such a plan, instead of that of draw_swarm().
bool swarm_has_restores(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
