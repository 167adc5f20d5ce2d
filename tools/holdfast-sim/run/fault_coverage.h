#pragma once

// Checks that every kind of fault is really injected (`--gate-faults`).  Coverage points cannot
// show this: most code paths have several causes, so all points may still be reached after one kind
// of fault has stopped working.

#include <map>
#include <string>

#include "sim/observer.h"

#include "scenarios/catalog/catalog.h"

namespace holdfast::tools {

// Observes runs, and records which categories of faults were planned and which of them took effect
// at least once.  A fault belongs to up to three categories: its kind (such as "crash_torn"), its
// class together with the role that it targets (such as "crashes aimed at recovering"), and
// "crashes within a step".
class FaultCoverage final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent&) override {}

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;

  void on_heal(Instant, sim::NodeSet) override {}

  // Returns the observations in serialised form, and clears them.  Another process passes the
  // result to add().
  std::string take();
  void add(const std::string& taken);

  // Lists the categories that were planned but never took effect, one per line, or returns an empty
  // string if there are none.  For the scenario `swarm`, also lists the categories that were never
  // planned.
  std::string missed(const scenarios::Scenario& scenario, sim::Profile profile) const;

 private:
  void note(const sim::Fault& fault, bool struck);

  std::map<std::string, bool> struck_;
  // The crash faults that have begun, but whose member has not gone down yet.
  std::map<NodeId, sim::Fault> armed_;
};

}  // namespace holdfast::tools
