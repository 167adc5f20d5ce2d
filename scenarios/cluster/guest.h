#pragma once

// What a run needs to know of a user's state machine, which lives as a guest on every member and
// takes the place of our own application.  tools/testing/machines implements it.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "protocol/host.h"

#include "sim/observer.h"

#include "properties/facts/judge.h"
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

// One simulation of a user.
class GuestKind {
 public:
  virtual ~GuestKind() = default;

  virtual RunPlan draw(std::uint64_t seed, sim::Profile profile) const = 0;

  // Draws the faults and operations of a plan again, for its present settings.
  virtual void redraw(RunPlan& plan) const = 0;

  // Empty, or why the guests cannot play this plan and what to do.
  virtual std::string validate(const RunPlan& plan) const = 0;

  virtual std::unique_ptr<Guests> guests(const RunPlan& plan) const = 0;

  // What the user promises.
  virtual std::span<const properties::PropertyInfo> properties() const = 0;
};

// Of the plan's scenario; null: it has none.
const GuestKind* guest_of(const RunPlan& plan);

// This program plays a user's simulations instead of our scenarios.
bool plays_guests();

// Those of the user's simulations, if any, and then ours; each name once.
std::vector<const properties::PropertyInfo*> all_properties();

}  // namespace holdfast::scenarios
