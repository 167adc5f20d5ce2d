#pragma once

// A plan holds everything that determines a simulated run: the settings, the list of faults, and
// the list of operations that applications perform.  A seed is only a way to generate a plan.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/plan/faults.h"
#include "sim/plan/options.h"

#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class Subject;

struct RunPlan {
  // The name of the scenario (a generator of plans from seeds) that produced this plan.
  std::string scenario = "swarm";
  sim::WorldOptions world;
  ClusterOptions cluster;
  std::vector<sim::Fault> faults;
  std::vector<Operation> operations;
  // The maximum numbers of simulator events in the two phases of the run.  The first phase has the
  // faults and the workload.  In the second phase, faults are healed and an append must be
  // acknowledged.  See scenarios/run.h.
  std::uint64_t events_max = 3'000'000;
  std::uint64_t liveness_events_max = 400'000;

  // If the run tests a protocol that a user wrote: the names of its optional behaviours that the
  // command-line flag `--with` has turned on, in sorted order.
  std::vector<std::string> switches = {};
  // The system under test, which must outlive the plan.  Null stands for holdfast's replicated log.
  const Subject* subject = nullptr;

  bool operator==(const RunPlan&) const = default;
};

// Returns an empty string if the plan is valid, otherwise the first problem and how to fix it.
std::string validate(const RunPlan& plan);

// The part of validate() that is specific to the log: it refuses operations that are meant for
// other systems under test.
std::string validate_for_log(const RunPlan& plan);

}  // namespace holdfast::scenarios
