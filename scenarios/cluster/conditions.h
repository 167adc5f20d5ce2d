#pragma once

// Tells the judges `available` and `truthful` when they apply: what the world does to members and
// clients is known here, and not to them.

#include <cstdint>
#include <functional>
#include <map>

#include "protocol/node.h"

#include "sim/observer.h"
#include "sim/world.h"

#include "properties/judge_set.h"

namespace holdfast::scenarios {

class Conditions {
 public:
  struct Host {
    int members = 0;
    NodeId clients;
    // Null while it is down.
    std::function<const Node*(NodeId)> node;
    // Requires: the machine of the clients is up.
    std::function<bool(NodeId)> finds_name_of;
  };

  // `judge set` outlives it, and judges the default profile.
  Conditions(properties::JudgeSet& judge_set, Duration bound, Host host);

  void on_fault(const sim::FaultNote& note);

  // Something has begun or ended.
  void disturb(Instant now);

  // At short intervals.
  void look(const sim::World& world);

  // After a turn of the probe.
  void probed(const sim::World& world, const properties::Truthful::Turn& turn);

 private:
  bool runs(const sim::World& world, NodeId id) const;
  bool is_reached(const sim::World& world, NodeId id) const;
  sim::NodeSet well_members(const sim::World& world) const;
  bool has_quorum(const sim::World& world, const sim::NodeSet& well) const;

  properties::Available& available_;
  properties::Truthful& truthful_;
  Host host_;
  // Faults that make something slow or unreliable.
  int blurs_ = 0;
  // Faults of each disk that make it full or silent.
  std::map<NodeId, int> disk_faults_;
  // When it looked last.
  sim::NodeSet well_;
};

}  // namespace holdfast::scenarios
