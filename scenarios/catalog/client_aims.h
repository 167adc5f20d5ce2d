#pragma once

// Steers runs with clients into rare situations, called aims.  In all functions, `run` is the key
// from which the run's random choices are drawn.

#include <cstdint>
#include <vector>

#include "sim/plan/keyed_random.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Situations that some judge needs in order to check anything, and that other faults usually spoil.
// An ordinary run can meet several by chance.  An *aimed* run is built around exactly one: it has
// no random faults, and few other operations.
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

// Changes the settings that would keep the situation `aim` from arising.
void adapt_to_aim(ClusterOptions& options, Aim aim);

// These two add the situations that only aimed runs have.
void add_faults_of_aim(std::vector<sim::Fault>& faults, const RunPlan& plan, Aim aim);
void add_operations_of_aim(std::vector<Operation>& operations,
                           const RunPlan& plan,
                           const sim::KeyedRandom& run);

}  // namespace holdfast::scenarios
