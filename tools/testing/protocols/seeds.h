#pragma once

// A user's protocol in the simulated world.  Its plans are those of our own scenarios, so that one
// shrinker serves both: a request is the operation `ask` with its name in `call`.  The cluster's
// settings mean nothing.

#include <cstdint>

#include "scenarios/plan/run_plan.h"
#include "scenarios/run.h"
#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::user {

// All functions below require that validate(protocol) reports no problem.

scenarios::RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed);

// Draws the faults and requests of a plan for its settings of the world.
void draw_items(const Protocol& protocol, scenarios::RunPlan& plan);

// Plays the plan, and stops at the first violation.  Requires: the plan is valid, and its nodes and
// requests are those of the protocol.
RunSummary play(const Variant& variant,
                const scenarios::RunPlan& plan,
                Telling telling,
                const scenarios::RunHooks& hooks = {});

}  // namespace holdfast::testing::user
