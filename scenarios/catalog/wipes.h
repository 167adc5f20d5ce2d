#pragma once

// Generates the plan of the scenario `wipes`, a stress test of recovery
// (docs/internals/protocol.md, 9) that is short enough to try a million seeds.  Members repeatedly
// lose their disks, as often as a quorum of other members can still vote.  Meanwhile coordinators
// compete, messages sent before a disk loss arrive after it, and recovering members crash.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

RunPlan draw_wipes(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
