#pragma once

// Adds damaged files to a run, and lets its members repair them.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Returns true if the default run damages disks with this seed.
bool swarm_has_damage(std::uint64_t seed, sim::Profile profile);

// Does nothing if the plan's members have no files or behave as in Mesos, or if the run times
// its links.
void add_damage(RunPlan& plan);

}  // namespace holdfast::scenarios
