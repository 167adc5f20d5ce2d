#pragma once

// Everything that decides a run: settings and the explicit list of what goes wrong and what
// applications do.  A seed is only a way to draw one.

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
  // What drew it, for people.
  std::string scenario = "swarm";
  sim::WorldOptions world;
  ClusterOptions cluster;
  std::vector<sim::Fault> faults;
  std::vector<Operation> operations;
  // Events of the first phase, and of the phase in which an append must be acknowledged.
  std::uint64_t events_max = 3'000'000;
  std::uint64_t liveness_events_max = 400'000;

  // The switches of a user's protocol that are turned on, in sorted order.
  std::vector<std::string> switches = {};
  // The system under test, which must outlive the plan.  Null stands for the log.
  const Subject* subject = nullptr;

  bool operator==(const RunPlan&) const = default;
};

// Empty, or the first thing wrong and what to do.
std::string validate(const RunPlan& plan);

// The part of validate() that is specific to the log: it refuses operations of other subjects.
std::string validate_for_log(const RunPlan& plan);

}  // namespace holdfast::scenarios
