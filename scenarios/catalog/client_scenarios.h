#pragma once

#include <cstdint>
#include <vector>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Members serve clients that come and go.  Faults are few and long, so that there are calm times in
// which the judges `available` and `truthful` apply.
RunPlan draw_clients(std::uint64_t seed, sim::Profile profile);

// What it draws from the settings of a plan.  Requires: the plan has a member.
std::vector<sim::Fault> draw_client_faults(const RunPlan& plan);
std::vector<Operation> draw_client_operations(const RunPlan& plan);

}  // namespace holdfast::scenarios
