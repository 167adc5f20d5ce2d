#pragma once

// The gate of the faults: one that is no longer injected can leave every point reached, since most
// paths have several causes.

#include <map>
#include <string>

#include "sim/observer.h"

#include "scenarios/catalog/catalog.h"

namespace holdfast::tools {

// Watches runs: which sorts of faults were drawn, and whether any of each has struck.  A fault is
// of the sort of its kind ("crash_torn"), of its class and the role it aims at ("crashes aimed at
// recovering"), and, as a crash within a step, of one more.
class Strikes final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent&) override {}

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;

  void on_heal(Instant, sim::NodeSet) override {}

  // Hands over what it has seen, for add() in another process.
  std::string take();
  void add(const std::string& taken);

  // The sorts that were drawn and never struck, a line each; empty: none.  Of the swarm also those
  // that were not even drawn.
  std::string missed(const scenarios::Scenario& scenario, sim::Profile profile) const;

 private:
  void note(const sim::Fault& fault, bool struck);

  std::map<std::string, bool> struck_;
  // Crashes that wait for their step.
  std::map<NodeId, sim::Fault> armed_;
};

}  // namespace holdfast::tools
