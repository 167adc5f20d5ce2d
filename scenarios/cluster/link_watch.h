#pragma once

// Shows the load, the faults and the frames of a run to the judges `traffic` and `timely`
// (properties/rules/link_bounds.h).

#include <functional>

#include "protocol/node.h"

#include "sim/world.h"

#include "properties/judge_set.h"
#include "properties/rules/link_bounds.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class LinkWatch {
 public:
  // The references must outlive this object.
  struct Host {
    sim::World& world;
    const ClusterOptions& options;
    properties::JudgeSet& judges;
    // Returns the node of a member or listener, or null while that machine is down.
    std::function<const Node*(NodeId)> node;
  };

  // Watches until the faults of the run end, or go beyond what the bounds allow for.
  explicit LinkWatch(const Host& host);

  LinkWatch(const LinkWatch&) = delete;
  LinkWatch& operator=(const LinkWatch&) = delete;

  void on_operation(const Operation& operation);
  void on_event(const sim::TraceEvent& event);
  void on_point(NodeId id, Point point);
  void on_life(const sim::LifeNote& note);
  void on_fault(const sim::FaultNote& note);

  // Call when a node gives a frame to an established link, and when a node gets a frame.
  void on_sent(NodeId from, NodeId to, const Frame& frame, FrameLabel label);

  void on_delivered(NodeId to, const Frame& frame) { bounds_.on_delivered(to, frame); }

 private:
  void look();
  bool is_only_trouble(NodeId id) const;

  const Host host_;
  sim::World& world_;
  Instant stalled_until_;
  properties::LinkBounds bounds_;
};

}  // namespace holdfast::scenarios
