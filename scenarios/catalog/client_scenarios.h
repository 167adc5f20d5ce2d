#pragma once

// The simulator's scenario `clients`, in which members serve simulated clients.

#include <cstdint>
#include <vector>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Generates a plan (the settings, faults and operations of one run) in which clients connect and
// disconnect.  Faults are few and long, so that there are stable periods.  During those periods the
// simulator checks that appends succeed (the property `recovery_time`) and that status reports are
// correct (`truthful`).
RunPlan draw_clients(std::uint64_t seed, sim::Profile profile);

// These two generate this scenario's faults and operations from the settings in `plan`.  Requires:
// the plan has at least one member.
std::vector<sim::Fault> draw_client_faults(const RunPlan& plan);
std::vector<Operation> draw_client_operations(const RunPlan& plan);

}  // namespace holdfast::scenarios
