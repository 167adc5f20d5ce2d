#pragma once

// Executes one simulated run from its plan, which lists the run's options, faults and operations.
// The run takes place in a new simulated world, while the judges (the checkers of the log's
// properties) watch every event.  The plan may come from a seed, a file or a RapidCheck test.  A
// run has three phases:
//
//   1. Every member boots.  Faults begin and applications use the log until world.length.
//   2. The faults of a quorum of members are healed, while all other faults stay in force.  An
//      append by a member of this healed quorum must then be acknowledged.  If too few members
//      vote, or a change of members leaves too few healed ones, all members are healed.
//   3. All machines are healed.  Each member and listener must read the whole log, and the
//      cluster must come to rest.  Then the listeners lose power, and must find the log on their
//      disks.  In a run with clients, the last commands must work (cluster/last_commands.h).
//
// Phases 2 and 3 are left out if the plan allows more faults than the log promises to survive.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"

#include "sim/event_record.h"
#include "sim/observer.h"
#include "sim/world_counters.h"

#include "properties/facts/verdict.h"
#include "scenarios/plan/point_counts.h"
#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/timeline.h"

namespace holdfast::sim {
class World;
}

namespace holdfast::scenarios {

// Only declared: its header includes the whole core, which most users of this file do not need.
class Cluster;

enum class RunOutcome : std::uint8_t {
  kPassed,
  kViolated,
  // The run neither passed nor failed: it reached its limit of events before its end, the
  // injected faults exceeded what the log promises to survive, no entry was chosen in a run
  // without phase 2, or a check of a user's state machine could not decide.
  kUndecided,
};

// How often the nodes of a user's protocol or program reported one kind of observation.
struct ObservationCount {
  std::string name;
  std::uint64_t times = 0;
  // The number of runs in which it occurred.
  std::uint64_t runs = 0;
  // True if seeds that never have this observation test too little.
  bool is_required = false;
};

struct RunResult {
  RunOutcome outcome = RunOutcome::kPassed;
  std::uint64_t fingerprint = 0;
  Duration simulated;
  sim::WorldCounters counters;
  PointCounts points{};
  std::uint64_t operations = 0;
  // StateMachines::call_counts(), or the calls to a user's protocol or program.
  std::vector<CallCount> calls;
  std::vector<ObservationCount> observations;
  // The violations, in the order in which they were found.
  std::vector<properties::Violation> violations;
  // 0 if nothing was violated.  Otherwise the code of the most serious kind of violation: 10
  // (crash), 11 (liveness) or 12 (safety).
  int exit_code = 0;
  // The reason why the run is undecided or, after a liveness failure, what each member is waiting
  // for.
  std::string note;
  // A timeline of the clients' calls and the faults.  Set only if the run tested a user's state
  // machine or protocol, and violated a property.
  Timeline story;
  // One line for each real file that an executable under test has opened: a hash, and the path.
  std::string real_files;
};

// Optional observers and callbacks for a run, and conditions that end the run early.
struct RunHooks {
  // Receives the same notifications as the judges.
  sim::Observer* watcher = nullptr;
  // Receives every event of the simulated world.
  sim::EventSink* events = nullptr;
  // Ends the run after this number of world events.  0 means no such limit.
  std::uint64_t until_event = 0;
  // If true, the run ends at the first violation.
  bool until_violation = false;
  // If true, a user's protocol records its timeline as it runs, and prints it if the process dies.
  bool keeps_timeline = false;
  // Polled during the run.  If it returns true, the run ends as undecided.
  std::function<bool()> interrupted;
  // Called once, after all members have booted and before the first world event.
  std::function<void(Cluster&)> at_start;
  // Called once, after the first event at which a judge reported a violation, with the violations
  // found so far.  This lets the caller save them, because the run continues and may crash or hang
  // later.
  std::function<void(const std::vector<properties::Violation>&)> at_violation;
  // Called once, after the run has ended and before the cluster is destroyed.
  std::function<void(Cluster&)> at_end;
  // Called once, when the result is settled.  Unlike `at_end`, it is called for every subject.
  std::function<void(sim::World&)> after_result;
};

// Executes `plan` and returns the result.  Requires: validate(plan), in scenarios/plan/run_plan.h,
// reports no problem.
RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks = {});

class EarlierRelease;
class StateMachines;

// Code that runs on the members besides the current version of the log's code: a user's state
// machines, or an earlier release.  Either pointer may be null.  The objects must outlive the run.
struct ClusterExtras {
  StateMachines* state_machines = nullptr;
  const EarlierRelease* earlier = nullptr;
};

// Executes a valid plan on a cluster whose members run the replicated log.  Each system under test
// that has such a cluster implements Subject::run() (scenarios/plan/subject.h) with this function.
RunResult run_cluster(const RunPlan& plan,
                      StackPool& stacks,
                      const RunHooks& hooks,
                      const ClusterExtras& extras);

}  // namespace holdfast::scenarios
