#pragma once

// The explicit list of scenarios: each draws the plan of a run from a seed.

#include <cstdint>
#include <span>
#include <string_view>

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

// The first is the default.
std::span<const Scenario> scenarios();

// None if no scenario has that name.
const Scenario* find_scenario(std::string_view name);

// Everything drawn from the seed.
RunPlan draw_swarm(std::uint64_t seed, sim::Profile profile);

// Most seeds of the swarm: applications on the members use the log, and there are no clients.
RunPlan draw_members_only(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
