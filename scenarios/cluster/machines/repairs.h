#pragma once

// Chooses where a fault damages a disk, and follows the member's repair for the judge `repaired`.

#include <cstdint>
#include <optional>
#include <vector>

#include "properties/rules/damage.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/disk_damage.h"
#include "scenarios/cluster/machines/rescues.h"

namespace holdfast::scenarios {

class Repairs {
 public:
  enum class Store : std::uint8_t { kAsItWas, kRebuilt };

  // Whether a member that starts still has the state that lets it vote.
  enum class State : std::uint8_t { kKept, kLost };

  Repairs(const ClusterContext& context, DiskDamage& damage, const Rescues& rescues)
      : context_(context),
        damage_(damage),
        rescues_(rescues),
        repairs_(context.machines.count()) {}

  // Chooses the byte that a fault damages, and schedules what follows the damage.  Requires:
  // DiskDamage::may_damage() has allowed the fault.
  std::optional<sim::DamageSite> plan_damage(NodeId id, std::uint64_t key);

  // Returns true if this boot of the member is set to rebuild a damaged store.  One boot in four is
  // set to "stop" instead, so a damaged member can end several times before it repairs itself.
  bool is_set_to_rebuild(NodeId id) const;

  // Call inside the disk job that has opened the store, with what the store says of itself.
  // Returns what the disk shows: whether any boot has rebuilt the store since it was last opened.
  Store on_store_opened(NodeId id, Store reported);

  // Call before the judges see the first event of a start.
  [[nodiscard]] State on_start(NodeId id);

  // Returns a machine that has rebuilt its store, and has yet to fetch its lost entries or to
  // recover.
  std::optional<NodeId> in_repair() const;

  // Returns true if damage has destroyed a position that no member has learned, and that no quorum
  // can decide again.
  bool has_lost_for_good() const;

 private:
  struct Repair {
    // A rebuild is remembered from the opening of the store until on_start().
    Store store = Store::kAsItWas;
    properties::RepairCheck check;
  };

  void after_damage(NodeId id, std::uint64_t key);
  bool is_gone(Position p, const MembershipTracker::List& list) const;

  const ClusterContext context_;
  DiskDamage& damage_;
  const Rescues& rescues_;
  std::vector<Repair> repairs_;
};

}  // namespace holdfast::scenarios
