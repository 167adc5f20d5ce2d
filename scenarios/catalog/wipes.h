#pragma once

// Generates the plan (settings, faults and operations) of one simulated run of the scenario
// `wipes`.  It is a stress test of recovery from disk loss (docs/internals/protocol.md, section 9),
// and is short enough to try a million seeds.  Members repeatedly lose their disks, but only while
// a quorum of other members can still vote.  Meanwhile members compete to be the leader, messages
// sent before a disk loss arrive after it, and recovering members crash.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

RunPlan draw_wipes(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
