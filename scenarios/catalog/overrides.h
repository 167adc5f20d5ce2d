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
  // Some runs have timeouts and faults that are tuned to each other: runs with clients, runs of the
  // scenario `wipes`, and scripted runs.  If this function returns false for such a plan, the seed
  // gets an ordinary run instead.
  std::function<bool(const RunPlan&)> suit = [](const RunPlan&) { return true; };
};

// Returns true if this setting can be forced on every kind of run, whatever value the run has drawn
// for it.  That is not so for times, rates of faults, and settings that say who the members are and
// how they start.
bool suits_every_run(std::string_view name, std::string_view value);

// As draw_swarm() (catalog.h).  The caller must apply the settings to the result once more.
RunPlan draw_swarm_with(std::uint64_t seed, sim::Profile profile, const Overrides& overrides);

}  // namespace holdfast::scenarios
