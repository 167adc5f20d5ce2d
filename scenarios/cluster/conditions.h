#pragma once

// The judge `available` checks that appends succeed, and `truthful` checks that status reports are
// correct.  This class tells these two judges when their properties must hold.  That depends on the
// faults which affect members and clients at the moment, and the judges cannot see those faults
// themselves.  It does the same for the judge `fresh`.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "protocol/node.h"

#include "sim/observer.h"
#include "sim/world.h"

#include "properties/judge_set.h"
#include "scenarios/cluster/machines/membership_tracker.h"

namespace holdfast::scenarios {

class Conditions {
 public:
  struct Host {
    int members = 0;
    NodeId clients;
    const MembershipTracker& membership;
    // Returns the node of a member, or null while that member is down.
    std::function<const Node*(NodeId)> node;
    // Returns true if a fault has damaged that member's disk.
    std::function<bool(NodeId)> was_damaged;
    // Returns true if the clients can resolve that member's name.  Requires: the clients' machine
    // is up.
    std::function<bool(NodeId)> finds_name_of;
    // The highest age at which any machine of the run may still say that it is in touch.
    Duration age_limit;
  };

  // `judge_set` must outlive this object, and must be for a run whose faults stay within what the
  // protocol promises to survive (sim::Profile::kDefault).  `bound` is how long the cluster may
  // take to become available.
  Conditions(properties::JudgeSet& judge_set, Duration bound, Host host);

  void on_fault(const sim::FaultNote& note);

  // Reports a change, such as the start or end of a fault.  The cluster then has the time `bound`
  // from `now` to become available again.
  void disturb(Instant now);

  // Determines whether the cluster must be available now, and tells the judges.  Call it at short
  // intervals.
  void look(const sim::World& world);

  // Reports the result of one round of the probe, the client that repeatedly appends and asks for
  // the status (client_pool.h).
  void probed(const sim::World& world, const properties::Truthful::Turn& turn);

  // Reports the highest position that was acknowledged so far.  Call it before each look().
  void note_acknowledged(Instant now, std::optional<Position> position);

  // Returns a position that was acknowledged so long ago that a machine which lacks it must know
  // that it is out of touch.  Returns nullopt if a change has been reported since then.
  std::optional<Position> overdue(Instant now) const;

  // Returns for how long the clients have reached a healthy quorum and its coordinator.
  Duration reachable_for(Instant now) const { return now - unreachable_at_; }

 private:
  bool runs(const sim::World& world, NodeId id) const;
  bool is_reached(const sim::World& world, NodeId id) const;
  sim::NodeSet healthy_members(const sim::World& world) const;
  bool lack_lost_entry(const sim::NodeSet& members) const;
  bool has_quorum(const sim::World& world, const sim::NodeSet& well) const;

  properties::Available& available_;
  properties::Truthful& truthful_;
  Host host_;
  // The age limit, and the time that a coordinator takes to notice that it is cut off.
  const Duration overdue_after_;
  // What note_acknowledged() was told since the last disturb(), oldest first.  Of the elements that
  // are older than `overdue_after_`, only the newest is kept.
  std::deque<std::pair<Instant, std::optional<Position>>> acknowledged_;
  Instant unreachable_at_;
  // The number of active faults that make something slow or unreliable, without cutting it off.
  int degrading_faults_ = 0;
  // For each node, the number of active faults that fill or stall its disk.
  std::map<NodeId, int> disk_faults_;
  // The members that were healthy and reachable at the last call of look().
  sim::NodeSet healthy_;
};

}  // namespace holdfast::scenarios
