#pragma once

// The list of the simulator's scenarios.  A scenario is a named way to generate the plan of a run
// (settings, faults and operations) from a seed.

#include <cstdint>
#include <span>
#include <string_view>

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

// Returns all scenarios.  The first one is the default.
std::span<const Scenario> scenarios();

// Returns null if no scenario has this name.
const Scenario* find_scenario(std::string_view name);

// Returns true if the point of this scenario is its exact sequence of faults and operations.  Its
// plans are then not transformed (plan/transform.h), except where the default scenario plays them.
bool is_exact(const Scenario& scenario);

// Generates a plan of the default scenario, `swarm`, in which all settings, faults and operations
// are chosen at random from the seed.
RunPlan draw_swarm(std::uint64_t seed, sim::Profile profile);

// Generates the kind of plan that the scenario `swarm` generates for most seeds: applications on
// the members use the log directly, and there are no network clients.
RunPlan draw_members_only(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
