#pragma once

// The disks of a simulated cluster.  This class holds the parts that follow them, and tells each
// part of the boots, faults and events that concern it.

#include <cstdint>
#include <functional>

#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/copy_watch.h"
#include "scenarios/cluster/machines/disk_damage.h"
#include "scenarios/cluster/machines/repairs.h"
#include "scenarios/cluster/machines/rescues.h"
#include "scenarios/cluster/machines/store_watch.h"

namespace holdfast::scenarios {

class ClusterDisks {
 public:
  // `on_lost` is called when a member has lost its state: by a wipe, an older copy or a rebuild.
  ClusterDisks(const ClusterContext& context,
               StoreWatch::Load load,
               Rescues::MakeRescuer make_rescuer,
               std::function<void(NodeId)> on_lost);

  // Not copyable, because the parts refer to each other.
  ClusterDisks(const ClusterDisks&) = delete;
  ClusterDisks& operator=(const ClusterDisks&) = delete;

  DiskDamage& damage() { return damage_; }

  const Rescues& rescues() const { return rescues_; }

  Repairs& repairs() { return repairs_; }

  CopyWatch& copies() { return copies_; }

  StoreWatch& stores() { return stores_; }

  // True if the world has ever taken data from the machine, whatever its member reports.
  bool has_lost_data(NodeId id) const;

  // These do what the functions of sim::NodeFactory describe.
  void on_boot(NodeId id);
  void on_power_failed(NodeId id);
  void on_wiped(NodeId id);
  bool may_put_back(NodeId id, std::uint64_t copy) const;
  void put_back(NodeId id, std::uint64_t copy);

  // Call before the membership tracker and the judges see `event`.
  void before_event(const sim::TraceEvent& event);

 private:
  void lose(NodeId id);

  const ClusterContext context_;
  const std::function<void(NodeId)> on_lost_;
  DiskDamage damage_;
  Rescues rescues_;
  Repairs repairs_;
  CopyWatch copies_;
  StoreWatch stores_;
};

}  // namespace holdfast::scenarios
