#pragma once

// Runs in which members go from an earlier release to today's code and back.

#include <cstdint>
#include <string>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// A run of the swarm, on LevelDB, in which an operator changes the releases of the members one at a
// time.  Requires: `scenario` names one with an earlier release.
RunPlan draw_upgrades(std::string scenario, std::uint64_t seed, sim::Profile profile);

// The same run with today's code on every machine: what fails here is no incompatibility.
RunPlan draw_without_upgrades(std::string scenario, std::uint64_t seed, sim::Profile profile);

// The name of the scenario that has those runs.
std::string control_of(const std::string& scenario);

}  // namespace holdfast::scenarios
