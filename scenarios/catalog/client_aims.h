#pragma once

// The aims of runs with clients.  In all functions, `run` is the key of the run's random choices.

#include <cstdint>
#include <vector>

#include "sim/plan/keyed_random.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Situations that some judge needs, and that other faults usually spoil.  Any run may have several.
// An *aimed* run has exactly one, no random faults, and few other operations.
enum class Aim : std::uint8_t {
  kNone,
  kMinority,
  kRivalCopies,
  kLowDisks,
  kRush,
  kDeposition,
  kOutage,
  kSlowReads,
  kHiddenClocks,
  kSilentMove,
  kOldRoles,
  kForgottenKeys,
  // The aims from here on are *scripts*: each follows a timetable (client_scripts.h).
  kRefusedEntry,
  kDroppedEntry,
  kUnheardList,
  kNoRoles,
  kLoweredLimit,
  kLostEntries,
};

constexpr bool is_script(Aim aim) {
  return aim >= Aim::kRefusedEntry;
}

Aim aim_of(const sim::KeyedRandom& run);

// Returns true if the run aims at `aim`, and for `percent` of the runs without an aim.
bool meets(const sim::KeyedRandom& run, Aim aim, std::int64_t percent);

// Changes the settings without which the situation cannot arise.
void adapt_to_aim(ClusterOptions& options, Aim aim);

// These two add the situations that only aimed runs have.
void add_faults_of_aim(std::vector<sim::Fault>& faults, const RunPlan& plan, Aim aim);
void add_operations_of_aim(std::vector<Operation>& operations,
                           const RunPlan& plan,
                           const sim::KeyedRandom& run);

}  // namespace holdfast::scenarios
