#pragma once

// Rescues copies of a cluster's disks, as if all other disks were lost
// (scenarios/backups/rescuer.h), and shows the results to the judge `backups`.  Call these
// functions only between the steps of members.

#include <functional>
#include <string>
#include <utility>

#include "scenarios/backups/rescuer.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/disk_damage.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class Rescues {
 public:
  // Returns a rescuer that has no disks yet.
  using MakeRescuer = std::function<Rescuer()>;

  Rescues(const ClusterContext& context, const DiskDamage& damage, MakeRescuer make_rescuer)
      : context_(context),
        damage_(damage),
        make_rescuer_(std::move(make_rescuer)) {}

  // Leaves out disks that a fault beyond the promises may have damaged.
  RescueCheck rescue(sim::NodeSet machines) const;

  // Performs an operation of the kind kRescue.  `record` gets the command and its outcome, before
  // the judge does.
  void perform(const Operation& operation,
               const std::function<void(const std::string&, Outcome)>& record) const;

  // Rescues the disk of `id`, which was just damaged or rebuilt, and all other damaged disks.
  void salvage(NodeId id) const;

  // Call when lost disks have left a member list without a quorum, which can happen after a change
  // of the members.  Checks that a rescue of the remaining disks finds every chosen entry.
  void demand_complete_rescue() const;

 private:
  // False if a fault beyond the promises may have damaged or replaced the machine's disk.
  bool is_sound(NodeId id) const;

  const ClusterContext context_;
  const DiskDamage& damage_;
  const MakeRescuer make_rescuer_;
};

}  // namespace holdfast::scenarios
