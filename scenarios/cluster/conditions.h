#pragma once

// Tells the judges `truthful` and `fresh` when their properties must hold.  That depends on the
// faults which affect members and clients at the moment, and the judges cannot see those faults
// themselves.

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "protocol/node.h"

#include "sim/world.h"

#include "properties/clients/truthful.h"
#include "scenarios/cluster/machines/fault_history.h"
#include "scenarios/cluster/open_links.h"

namespace holdfast::scenarios {

class Conditions {
 public:
  // The references must outlive this object.
  struct Host {
    const sim::World& world;
    const FaultHistory& faults;
    properties::Truthful& truthful;
    int members = 0;
    // Returns the node of a member, or null while that member is down.
    std::function<const Node*(NodeId)> node;
    // The highest age at which any machine of the run may still say that it is in touch.
    Duration age_limit;
  };

  // `bound` is how long the reports of a cluster may be wrong after a change.
  Conditions(Duration bound, Host host);

  // Reports a change, such as the start or end of a fault.
  void disturb();

  // Call at short intervals, with the highest position that was acknowledged so far.
  void look(std::optional<Position> acknowledged);

  // Returns a position that was acknowledged so long ago that a machine which lacks it must know
  // that it is out of touch.  Returns nullopt if a change has been reported since then.
  std::optional<Position> overdue() const;

 private:
  const Host host_;
  // The age limit, and the time that a coordinator takes to notice that it is cut off.
  const Duration overdue_after_;
  // What look() was told since the last disturb(), oldest first.  Of the elements that are older
  // than `overdue_after_`, only the newest is kept.
  std::deque<std::pair<Instant, std::optional<Position>>> acknowledged_;
  // The members that were ready and voted at the last call of look().
  sim::NodeSet voters_;
  OpenLinks links_;
};

}  // namespace holdfast::scenarios
