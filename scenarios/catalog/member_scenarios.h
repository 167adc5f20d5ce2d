#pragma once

// Runs in which the members of the log change (docs/internals/protocol.md, 11).

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Any set becomes any other, while disks are lost, the log is truncated, and rivals take it from
// each other; short enough for a million seeds.
RunPlan draw_change_members(std::uint64_t seed, sim::Profile profile);

// Of a plan without newcomers: makes some of its nodes newcomers, and adds as many changes at most.
// Requires: two nodes or more.
void let_members_change(RunPlan& plan, std::int64_t changes_max);

}  // namespace holdfast::scenarios
