#pragma once

// A run in which restores replace the cluster while its clients keep running (scenarios/restores).

#include "scenarios/run.h"

namespace holdfast::scenarios {

// The run has no Cluster, so it does not call RunHooks::at_start and RunHooks::at_end.
RunResult run_restores(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks);

}  // namespace holdfast::scenarios
