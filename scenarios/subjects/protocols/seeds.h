#pragma once

// Runs a user's protocol in the simulator, from a plan (plans.h).

#include "scenarios/plan/run_plan.h"
#include "scenarios/run.h"
#include "scenarios/subjects/protocols/plans.h"
#include "scenarios/subjects/protocols/process_adapter.h"
#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

// Runs the plan, and stops at the first violation.  Requires: the plan is valid, and its nodes and
// requests are those of the protocol.
RunSummary play(const Variant& variant,
                const scenarios::RunPlan& plan,
                Telling telling,
                const scenarios::RunHooks& hooks = {});

// Like the function above, but records into `recorder`, which the caller can still read if the
// test's process crashes during the run.
RunSummary play(const Variant& variant,
                const scenarios::RunPlan& plan,
                RunRecorder& recorder,
                const scenarios::RunHooks& hooks);

}  // namespace holdfast::testing::user
