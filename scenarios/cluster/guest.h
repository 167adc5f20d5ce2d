#pragma once

// What a run needs to know of a user's state machine, which lives as a guest on every member and
// takes the place of our own application.  tools/testing/machines implements it.

#include <cstdint>
#include <memory>
#include <string>

#include "protocol/host.h"

#include "sim/observer.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

class Cluster;

// The guests of one run, and their clients.  They outlive the cluster, and see what it sees.
class Guests : public sim::Observer {
 public:
  // A member boots; this may come before begin().  Its life ends with a note to on_life().
  virtual std::unique_ptr<Host> move_in(NodeId id, Node& node, Files& files) = 0;

  // Before the first event of the world.
  virtual void begin(Cluster& cluster) = 0;

  // Between two steps.
  virtual void perform(const Operation& operation) = 0;
  virtual void after_event() = 0;

  // `core` is healed and votes: the last calls begin.  They are over when all have succeeded, or
  // when a judge has objected that they do not.
  virtual void begin_last_calls(sim::NodeSet core) = 0;
  virtual bool last_calls_are_over() const = 0;

  // The run is over: the history is judged.
  virtual void finish() = 0;

  virtual std::uint64_t calls() const = 0;

  // RunResult::story.  Requires: a judge has objected.
  virtual std::string story() const = 0;
};

}  // namespace holdfast::scenarios
