#pragma once

// Tells the judges what the members' stores hold, and whether a fault of the disk explains why a
// member stops.

#include <cstdint>
#include <vector>

#include "properties/rules/reserved_rounds.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/disk_damage.h"

namespace holdfast::scenarios {

class StoreWatch {
 public:
  // What runs on the members.  A run of a user's state machines checks the stops of members itself.
  enum class Load : std::uint8_t { kApplication, kStateMachines };

  StoreWatch(const ClusterContext& context, const DiskDamage& damage, Load load)
      : context_(context),
        damage_(damage),
        load_(load),
        watched_(context.machines.count()) {}

  void on_boot(NodeId id) { watched_[sim::index_of(id)].errors_at_boot = errors_of(id); }

  // Call these two before and after the judges see that a member stops.
  void explain_stop(NodeId id) const;
  void check_stop(const sim::TraceEvent& stop) const;

  // Call after the judges have seen an event of a member.
  void check_event(const sim::TraceEvent& event);

  // Has the judge `stored` check a copy of the machine's directory.
  void audit(NodeId id) const;

 private:
  struct Watched {
    std::uint64_t errors_at_boot = 0;
    properties::ReservedRounds rounds;
  };

  // Returns how many I/O errors the machine's disk has had.
  std::uint64_t errors_of(NodeId id) const;

  bool may_be_damaged(NodeId id) const {
    return damage_.may_have_rotted(id) || damage_.is_damaged(id);
  }

  const ClusterContext context_;
  const DiskDamage& damage_;
  const Load load_;
  std::vector<Watched> watched_;
};

}  // namespace holdfast::scenarios
