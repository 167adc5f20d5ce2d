#pragma once

// Runs a user's service on the machines of one simulated run, behind the server of production, with
// the user's clients and an operator.

#include <functional>
#include <memory>
#include <span>

#include "scenarios/run.h"
#include "scenarios/subjects/machines/hosted_run.h"
#include "scenarios/subjects/services/simulation.h"

namespace holdfast::testing {

struct ServiceRunning {
  const ServiceDefinition& service;
  // The result of properties_of().
  std::span<const properties::PropertyInfo> properties;
  // Creates the guard against non-determinism (hosted_run.h).  If this is empty, there is no guard.
  std::function<std::unique_ptr<DeterminismGuard>()> make_guard = {};
  // See CheckedService::Observer::rehearses.
  bool rehearses = false;
};

// Plays a plan.  If its log is restored, a shorter run without faults first writes the backup.
scenarios::RunResult run_service(const ServiceRunning& how,
                                 const scenarios::RunPlan& plan,
                                 StackPool& stacks,
                                 const scenarios::RunHooks& hooks);

}  // namespace holdfast::testing
