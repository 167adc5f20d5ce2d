#pragma once

// Test helpers that shrink a failing plan (the options, faults and operations of one simulated
// run).  They try the smaller plans one after another, within the test's own process.

#include <functional>
#include <optional>
#include <string>

#include "scenarios/plan/shrink.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {

inline std::optional<FailurePoint> failure_point(const RunResult& result) {
  if (result.violations.empty()) return std::nullopt;
  const properties::Violation& first = result.violations.front();
  return FailurePoint{.at = Duration::nanoseconds(first.time_ns), .event = first.seq};
}

inline RunResult play_to_violation(const RunPlan& plan) {
  StackPool stacks;
  RunHooks hooks;
  hooks.until_violation = true;
  return run(plan, stacks, hooks);
}

// Returns a smaller plan for which `find` still returns a point of failure.  Requires: it returns
// one for `plan`.
inline RunPlan shrink_while(
    const RunPlan& plan, const std::function<std::optional<FailurePoint>(const RunPlan&)>& find) {
  ShrinkHooks hooks;
  hooks.first_failing = [&](const ShrinkCandidates& candidates) -> std::optional<ShrinkHit> {
    for (std::size_t i = 0; i < candidates.count; ++i) {
      const auto point = find(candidates.make(i));
      if (!point || (candidates.events_max && point->event > *candidates.events_max)) continue;
      return ShrinkHit{.index = i, .point = point};
    }
    return std::nullopt;
  };
  hooks.stopped = [] { return false; };
  return shrink(plan, find(plan), hooks);
}

// Returns a smaller plan whose first violation concerns the same property as the first violation of
// `plan`.  Requires: `plan` fails.
inline RunPlan shrink_here(const RunPlan& plan) {
  const auto name = play_to_violation(plan).violations.at(0).property;
  return shrink_while(plan, [name](const RunPlan& candidate) {
    const RunResult result = play_to_violation(candidate);
    const bool is_same = !result.violations.empty() && result.violations.front().property == name;
    return is_same ? failure_point(result) : std::nullopt;
  });
}

}  // namespace holdfast::scenarios
