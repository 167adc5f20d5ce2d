#pragma once

// Limits how many faults may be active at once, so that a run stays within what the protocol
// promises to survive.
//
// That promise covers all crashes and all network faults.  How many disks may be lost depends on
// which members have recovered from earlier losses; NodeFactory::may_wipe() (node_factory.h)
// decides that.  The option Profile::kBeyond (plan/options.h) removes all limits.

#include <array>
#include <cstdint>

#include "protocol/env/node_id.h"

#include "sim/plan/faults.h"
#include "sim/plan/options.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

class FaultBudget {
 public:
  explicit FaultBudget(const WorldOptions& options);

  // Returns true if a fault of this kind may be injected into `node` now.
  bool allows(FaultKind kind, NodeId node) const;

  void went_down(NodeId node) { down_ = down_ | NodeSet::of(node); }

  void came_up(NodeId node) { down_ = down_ - NodeSet::of(node); }

  // Records that the node's disk has begun to return errors or is full.  Call it once per fault.
  void disk_broke(NodeId node) {
    broken_disks_ = broken_disks_ | NodeSet::of(node);
    ++broken_[index_of(node)];
  }

  void disk_mended(NodeId node);

 private:
  const bool limited_;
  const std::int64_t down_max_;
  const std::int64_t broken_disks_max_;
  NodeSet down_;
  NodeSet broken_disks_;
  std::array<std::uint16_t, kMaxNodes> broken_{};
};

}  // namespace holdfast::sim
