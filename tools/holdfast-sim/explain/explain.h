#pragma once

// Explains a failing simulated run that has already been minimised: which parts of its plan (its
// settings, faults and operations) the failure needs, and after which event the failure became
// inevitable.  To find out, it replays the run many times, with one part removed or with new random
// decisions from some point on.

#include <string>

#include "scenarios/plan/run_plan.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/explain/plan_runner.h"

namespace holdfast::tools {

// Returns the explanation as text.  If `plan_runner` reaches its time limit, the unfinished parts
// of the explanation are omitted.  Requires: `plan` fails with the failure `name`.
std::string explain(const scenarios::RunPlan& plan,
                    const FailureName& name,
                    PlanRunner& plan_runner);

}  // namespace holdfast::tools
