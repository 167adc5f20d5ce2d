#pragma once

// Runs a user's state machine on the members of one simulated run, and checks the properties that
// the user has declared.

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "properties/facts/judge.h"
#include "scenarios/cluster/state_machines.h"
#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

// Watches the user's code from outside the simulation for behaviour that would make the run
// non-deterministic.  One guard exists for the duration of each run.
class DeterminismGuard {
 public:
  virtual ~DeterminismGuard() = default;

  // Calls `run` under the guard, possibly on another thread, and returns when it has ended.  Call
  // this once.  The other functions are called from within `run`.
  virtual void watch(const std::function<void()>& run) = 0;

  virtual void after_event() = 0;

  // A check of the history may compute for longer than a step, since it searches each key.
  virtual void before_check(std::size_t keys) = 0;
};

// Returns the properties that are checked for `definition`.  Their names are views of strings in
// `definition`, which must outlive them.
std::vector<properties::PropertyInfo> properties_of(const Definition& definition);

// Creates the state machines and clients for one run.  `properties` must be
// properties_of(definition), and both must outlive the result.  `determinism_guard` may be null.
std::unique_ptr<scenarios::StateMachines> make_state_machines(
    const Definition& definition,
    std::span<const properties::PropertyInfo> properties,
    std::unique_ptr<DeterminismGuard> determinism_guard);

}  // namespace holdfast::testing
