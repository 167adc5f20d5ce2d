#pragma once

// Knows which disks of a cluster are damaged, and decides which further disk the cluster can afford
// to lose.

#include <cstdint>
#include <optional>
#include <vector>

#include "scenarios/backups/damaged_disk.h"
#include "scenarios/cluster/machines/cluster_context.h"

namespace holdfast::scenarios {

class DiskDamage {
 public:
  explicit DiskDamage(const ClusterContext& context)
      : context_(context),
        disks_(context.machines.count()) {}

  // Call once, when the world exists and before any machine boots.
  void begin();

  // Returns null unless the machine may be a member, and the members of this run repair damage.
  DamagedDisk* disk(NodeId id);
  const DamagedDisk* disk(NodeId id) const;

  // These two tell what the world has done to a machine's disk, whatever its member reports.
  bool is_damaged(NodeId id) const { return disk(id) != nullptr && disk(id)->is_damaged(); }

  bool was_damaged(NodeId id) const { return disk(id) != nullptr && disk(id)->was_ever_damaged(); }

  // True if the disk has had a fault beyond the promises, which may have changed its files.
  bool may_have_rotted(NodeId id) const;

  // Returns the machines that may find damage, or are repairing it.
  sim::NodeSet damaged() const;

  // Returns a machine whose scrub has yet to find its damage.
  std::optional<NodeId> with_unfound_damage() const;

  // True if the cluster survives the loss of this disk, besides that of all damaged ones.
  bool may_lose(NodeId id) const;
  bool may_damage(NodeId id, const sim::Fault& fault) const;

  // Flips a bit at `site` on the machine's disk.  Requires: disk(id) is not null.
  void flip_bit(NodeId id, const sim::DamageSite& site);

 private:
  const ClusterContext context_;
  std::vector<std::optional<DamagedDisk>> disks_;
};

}  // namespace holdfast::scenarios
