#pragma once

#include "sim/plan/topology.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

class Cluster;

// Draws the members whose faults are ended first, to test that a quorum can make progress.  They
// include a quorum of voters; if too few members vote, all members are drawn.
sim::NodeSet draw_core(const RunPlan& plan, const Cluster& cluster);

}  // namespace holdfast::scenarios
