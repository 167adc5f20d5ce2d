#pragma once

// Draws the default scenario, `swarm`, around settings that the user has fixed.

#include <cstdint>
#include <functional>
#include <string_view>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

struct Overrides {
  // Writes the user's settings into a plan.  Faults and operations are drawn after that.
  std::function<void(RunPlan&)> apply = [](RunPlan&) {};
  // Runs with clients, those of `wipes` and the scripted ones have timeouts and faults that are
  // made for each other.  If this refuses such a plan, the seed gets an ordinary run.
  std::function<bool(const RunPlan&)> suit = [](const RunPlan&) { return true; };
};

// Returns true if all kinds of runs can have this setting, whatever value they have drawn.  That is
// not so for times, rates of faults, and settings that say who the members are and how they start.
bool suits_every_run(std::string_view name, std::string_view value);

// As draw_swarm() (catalog.h).  The caller must apply the settings to the result once more.
RunPlan draw_swarm_with(std::uint64_t seed, sim::Profile profile, const Overrides& overrides);

}  // namespace holdfast::scenarios
