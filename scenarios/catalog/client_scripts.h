#pragma once

// Some of the situations at which a run with clients can aim (client_aims.h) need several steps at
// fixed times.  These functions add those steps.  They do nothing for other aims, and add nothing
// to a run that is too short or has too few machines for the steps.

#include <vector>

#include "scenarios/catalog/client_aims.h"
#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

void adapt_to_script(ClusterOptions& options, Aim aim);
void add_faults_of_script(std::vector<sim::Fault>& faults, const RunPlan& plan, Aim aim);
// Also removes the operations that would spoil the situation.
void add_operations_of_script(std::vector<Operation>& operations, const RunPlan& plan, Aim aim);

}  // namespace holdfast::scenarios
