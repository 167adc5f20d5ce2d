#pragma once

// Draws the runs of a user's protocol from seeds.
//
// A plan (scenarios::RunPlan) lists the settings, faults and operations of one run.  These runs use
// the same type of plan as runs of holdfast's replicated log, so that the same code can minimise
// failures of both.  A request or a call is stored as the operation `ask`, with its name in the
// field `call`.  The protocol's roles are stored as the log's roles, in their order.

#include <cstdint>
#include <vector>

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/transform.h"
#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing::user {

// All functions below require that validate(protocol) reports no problem.

// Protocol::timeout and Protocol::settle, with their defaults applied.
Duration timeout_of(const Protocol& protocol);
Duration settle_of(const Protocol& protocol);

// Returns the nodes `listed`, or all nodes if that list is empty.
std::vector<NodeId> nodes_of(const Protocol& protocol, const std::vector<int>& listed);

// Returns the requests, followed by the calls.
std::vector<ProtocolRequest> operations_of(const Protocol& protocol);

scenarios::RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed);

// Adds random faults, requests and calls to `plan`.  The plan's settings for the simulated world
// must already be chosen.
void draw_items(const Protocol& protocol, scenarios::RunPlan& plan);

// Says how the protocol's plans may be transformed.  `protocol` must outlive the result.
scenarios::Leeway leeway_of(const Protocol& protocol);

// Returns the plan's settings, with those that Protocol::links fixes.
sim::WorldOptions world_of(const Protocol& protocol, const scenarios::RunPlan& plan);

}  // namespace holdfast::testing::user
