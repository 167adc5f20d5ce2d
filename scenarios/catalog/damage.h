#pragma once

// Adds damaged files to a run, and lets its members repair them.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Returns true if the default run damages disks with this seed.
bool swarm_has_damage(std::uint64_t seed, sim::Profile profile);

// Does nothing if the plan has fewer than three members, or if they have no files or behave as in
// Mesos.  Nor does it change a run with the settings of production, such as one that measures slow
// links.
void add_damage(RunPlan& plan);

}  // namespace holdfast::scenarios
