#pragma once

// Simulator scenarios in which members lose their disks and recover (docs/internals/protocol.md,
// section 9).  Several of them can be chained, so that they happen one after another in a single
// run.

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/plan/keyed_random.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Appends the faults and operations of a scenario to a plan (the description of one run), after
// those that the plan already has.
class RecoveryPlanBuilder;

struct RecoveryScenario {
  std::string_view name;
  std::string_view summary;
  void (*tell)(RecoveryPlanBuilder& teller);
  // True if the scenario starts with empty data directories, which the members initialise
  // themselves.  Such a scenario can only be the first of a chain.
  bool from_nothing = false;
};

// Returns the scenarios that can be chained.  Each ends with a working cluster.  They need at least
// three members, except `recovery_dead_votes` and `recovery_outnumbered`, which need five.
std::span<const RecoveryScenario> recovery_scenarios();

// Generates a plan that runs the scenarios `stories` in order on `members` members.  Requires:
// `stories` is not empty, and only its first element may have `from_nothing` set.
RunPlan draw_recovery_chain(std::span<const RecoveryScenario* const> stories,
                            std::uint64_t seed,
                            int members);

// All three members lose their disks.  Recovery is impossible, and no member may start a new log.
RunPlan draw_recovery_all_disks(std::uint64_t seed, sim::Profile profile);

// One of five members loses its disk every minute, for an hour, while a client appends.
RunPlan draw_recovery_hour(std::uint64_t seed, sim::Profile profile);

// Each of these generates the plan of one scenario on its own.  catalog.cc has their descriptions.
RunPlan draw_recovery_under_load(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_crash_steps(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_wiped_again(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_dead_votes(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_deposed_writer(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_truncation(std::uint64_t seed, sim::Profile profile);
RunPlan draw_recovery_outnumbered(std::uint64_t seed, sim::Profile profile);
RunPlan draw_first_start(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
