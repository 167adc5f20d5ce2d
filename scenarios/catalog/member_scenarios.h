#pragma once

// Simulator scenarios in which the member list changes (docs/internals/protocol.md, section 11).

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Generates a plan (the settings, faults and operations of one run) that changes the member list to
// arbitrary sets of nodes, while disks are lost, the log is truncated, and several nodes compete to
// be the leader.  Runs are short enough to try a million seeds.
RunPlan draw_change_members(std::uint64_t seed, sim::Profile profile);

// Adds membership changes to a plan in which all nodes are members.  Some nodes become newcomers,
// which start outside the member list, and between 1 and `changes_max` changes are added.
// Requires: the plan has at least two nodes.
void let_members_change(RunPlan& plan, std::int64_t changes_max);

}  // namespace holdfast::scenarios
