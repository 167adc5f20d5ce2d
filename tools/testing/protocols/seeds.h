#pragma once

// Runs a user's protocol in the simulator.
//
// A plan (scenarios::RunPlan) lists the settings, faults and operations of one run.  These runs use
// the same type of plan as runs of holdfast's replicated log, so that the same code can minimise
// failures of both.  A client's request to the protocol is stored as the operation `ask`, with the
// request's name in the field `call`.  The plan's settings for the log's cluster are ignored.

#include <cstdint>

#include "scenarios/plan/run_plan.h"
#include "scenarios/run.h"
#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::user {

// All functions below require that validate(protocol) reports no problem.

scenarios::RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed);

// Adds random faults and requests to `plan`.  The plan's settings for the simulated world must
// already be chosen.
void draw_items(const Protocol& protocol, scenarios::RunPlan& plan);

// Runs the plan, and stops at the first violation.  Requires: the plan is valid, and its nodes and
// requests are those of the protocol.
RunSummary play(const Variant& variant,
                const scenarios::RunPlan& plan,
                Telling telling,
                const scenarios::RunHooks& hooks = {});

}  // namespace holdfast::testing::user
