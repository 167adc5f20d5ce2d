#pragma once

// Checks that every kind of fault is really injected (`--gate-faults`).  Code coverage cannot show
// this: most code paths have several causes, so all paths may still be reached after one kind of
// fault has stopped working.

#include <map>
#include <string>

#include "sim/observer.h"

#include "scenarios/catalog/catalog.h"

namespace holdfast::tools {

// Observes simulated runs, and records which categories of faults were scheduled and which of them
// took effect at least once.  A fault belongs to up to three categories:
//
//   * its kind, such as "crash_torn" (sim/plan/faults.h);
//   * its group of kinds together with the role of the member that it targets, such as "crashes
//     aimed at recovering" for any kind of crash of a member that is recovering;
//   * "crashes within a step", if it is a crash in the middle of an event handler.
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

  // Lists the categories that were scheduled but never took effect, one per line, or returns an
  // empty string if there are none.  For the scenario (simulated setup) named `swarm`, which draws
  // from all kinds of faults, also lists the categories that were never scheduled.
  std::string missed(const scenarios::Scenario& scenario, sim::Profile profile) const;

 private:
  void note(const sim::Fault& fault, bool struck);

  std::map<std::string, bool> struck_;
  // The crash faults that have been triggered, but whose member has not gone down yet.
  std::map<NodeId, sim::Fault> armed_;
};

}  // namespace holdfast::tools
