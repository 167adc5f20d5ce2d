#pragma once

// A user's protocol in the simulated world.  Its plans are those of our own scenarios, so that one
// shrinker serves both: a request is an operation with its name in `call`.  Kinds of operations and
// the cluster's settings mean nothing.

#include <cstdint>

#include "scenarios/plan/run_plan.h"
#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::own {

// All below require: validate(protocol) found nothing.

scenarios::RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed);

// Ends with the first violation.  Requires: the plan is valid, and has the protocol's nodes and
// requests.
RunSummary play(const Variant& variant, const scenarios::RunPlan& plan, Telling telling);

// The smallest plan to which the same judge objects.  `violation` is that of `plan`.
scenarios::RunPlan shrink(const Variant& variant,
                          const scenarios::RunPlan& plan,
                          const Violation& violation);

}  // namespace holdfast::testing::own
