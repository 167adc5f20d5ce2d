#pragma once

// The interfaces through which a simulated run drives a user's state machine.  An instance of the
// state machine runs on every member, in place of the simulator's built-in application.
// scenarios/subjects/machines implements these interfaces.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/host.h"

#include "sim/observer.h"

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/timeline.h"

namespace holdfast::protocol_server {
class Server;
}  // namespace holdfast::protocol_server

namespace holdfast::scenarios {

class Cluster;
struct Backup;

// The state machine instances of one run, and the clients that call them.  This object outlives the
// cluster, and observes all of the cluster's events.
class StateMachines : public sim::Observer {
 public:
  // Creates the state machine for a member that boots, and returns the Host that runs it
  // (protocol/host.h).  May be called before begin().  on_life() reports when the member's process
  // ends.
  virtual std::unique_ptr<Host> create_host(NodeId id, Node& node, Files& files) = 0;

  // In a run with clients: called when a member's state machine has been created.
  virtual void connect(Host&, protocol_server::Server&) {}

  // Checks the derived state of a ready member's state machine (protocol/env/amount.h).
  virtual void check_state(const Host&) const {}

  // If this is not null, the founders are restored from it.  May be called before begin().
  virtual const Backup* restored_from() const { return nullptr; }

  // Called before the first event of the simulated world.
  virtual void begin(Cluster& cluster) = 0;

  // Performs an operation of the run's workload.  This function and after_event() are called only
  // while no member's code is running.
  virtual void perform(const Operation& operation) = 0;
  virtual void after_event() = 0;

  // Starts the final client calls, which check liveness.  `core` is a quorum of members whose
  // faults the simulator has ended.  This function is called once all of those members have the
  // status VOTING, which allows them to take part in Paxos.  The final calls are over when all have
  // succeeded, or when a liveness violation has been reported.
  virtual void begin_last_calls(sim::NodeSet core) = 0;
  virtual bool last_calls_are_over() const = 0;

  // Checks the history of calls.  Called at the end of the run.
  virtual void finish() = 0;

  // After finish(): why a check could not decide, or an empty string.  The summary of many seeds
  // groups them by the first line, so details belong on further lines.
  virtual std::string why_undecided() const = 0;

  virtual std::uint64_t calls() const = 0;

  // Returns a count for each kind of call, also for a kind that this run did not make.  The
  // simulator adds the counts of all seeds by name, and objects to a kind that never succeeded.
  virtual std::vector<CallCount> call_counts() const = 0;

  // Returns a readable timeline of the run's calls and faults, for the failure report.  Requires: a
  // violation of a property has been reported.
  virtual Timeline story() const = 0;
};

}  // namespace holdfast::scenarios
