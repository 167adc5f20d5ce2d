#pragma once

// Reduces the plan (settings, faults and operations) of a failing simulated run to a smaller plan
// that still fails, by delta debugging (Zeller and Hildebrandt 2002).
//
// Each pass lists simpler candidate plans.  The first candidate that still fails replaces the
// current plan, and the pass continues from there.  These passes repeat until none of them makes
// progress:
//
//   time       removes everything that comes after the failure
//   store      replaces LevelDB by the in-memory store, which is also faster
//   classes    removes all faults of a kind or group of kinds, or all operations of a kind or node
//   items      removes faults and operations: half of them, then quarters, finally one by one
//   settings   resets settings to their defaults: all at once, group by group, one by one
//   members    removes two members, or one
//   pairs      removes two faults or operations at once, when few are left
//   phases     replaces a kPhase fault, which blocks links around one operation, by that operation
//   values     makes faults hit fewer links, and values shorter, smaller, rounder or earlier
//
// A setting or value is changed only if the run then fails after the same number of events or
// fewer.
//
// The result depends only on the original plan and on which candidates fail, not on how many
// candidates are tried in parallel.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// A list of candidate plans, to be tried in order.  Each plan is built on demand.
struct ShrinkCandidates {
  std::size_t count = 0;
  // Builds the candidate with this index, which is always a valid plan.  Requires: index < count.
  std::function<RunPlan(std::size_t index)> make;
  // If set, a candidate that needs more protocol events (protocol/model/events.h) than this to fail
  // does not count as failing.
  std::optional<std::uint64_t> events_max;
};

// The point in a run at which the run fails.
struct FailurePoint {
  // Simulated time since the start of the run.
  Duration at;
  // The number of the protocol event that shows the failure.
  std::uint64_t event = 0;
};

struct ShrinkHit {
  std::size_t index = 0;
  // Where the candidate fails, if that is known.
  std::optional<FailurePoint> point;
};

struct ShrinkHooks {
  // Returns the first candidate that fails in the same way as the original plan.  Returns nullopt
  // if no candidate does, or if `stopped` returns true.
  std::function<std::optional<ShrinkHit>(const ShrinkCandidates&)> first_failing;
  // Returns true to end the shrinking with the smallest plan found so far.
  std::function<bool()> stopped;
  // Optional.  Called whenever a pass has found a smaller plan.
  std::function<void(const RunPlan& plan, std::string_view pass)> improved;
};

// Returns the smallest failing plan that was found.  Requires: `plan` is valid and fails; `point`,
// if given, says where.
RunPlan shrink(RunPlan plan, std::optional<FailurePoint> point, const ShrinkHooks& hooks);

// Returns the name and value of each setting that differs from its default.  Settings that only
// affect how a plan is generated from a seed are omitted.
std::vector<std::pair<std::string, std::string>> list_unusual_settings(const RunPlan& plan);

// Resets a setting to its default.  Requires: list_unusual_settings(plan) contains `name`.
void reset_setting(RunPlan& plan, std::string_view name);

}  // namespace holdfast::scenarios
