#include "scenarios/cluster/machines/disk_damage.h"

#include <algorithm>

#include "protocol/env/hash.h"

namespace holdfast::scenarios {

void DiskDamage::begin() {
  if (context_.options.repairs == 0 || context_.options.store != StoreKind::kLevelDb) return;
  for (const NodeId id : context_.machines.members()) {
    HOLDFAST_REQUIRE(disk(id) == nullptr && context_.machines.life(id) == 0, id);
    disks_[sim::index_of(id)].emplace(context_.world.disk(id).file_system(),
                                      Machines::kLogDirectory,
                                      mix(context_.seed(), id.value));
  }
}

DamagedDisk* DiskDamage::disk(NodeId id) {
  std::optional<DamagedDisk>& found = disks_[sim::index_of(id)];
  return found ? &*found : nullptr;
}

const DamagedDisk* DiskDamage::disk(NodeId id) const {
  const std::optional<DamagedDisk>& found = disks_[sim::index_of(id)];
  return found ? &*found : nullptr;
}

bool DiskDamage::may_have_rotted(NodeId id) const {
  using F = sim::DiskFault;
  constexpr F kDamaging[] = {F::kBitFlip, F::kStaleCopy, F::kDataSectors, F::kDataStretched};
  const sim::DiskFaultCounts& faults = context_.world.disk(id).faults();
  return std::ranges::any_of(kDamaging, [&](F fault) { return faults.of(fault) != 0; });
}

sim::NodeSet DiskDamage::damaged() const {
  sim::NodeSet found;
  for (const NodeId id : context_.machines.members()) {
    const DamagedDisk* const each = disk(id);
    if (each != nullptr && (each->may_find_damage() || each->has_damaged_copy()))
      found = found | sim::NodeSet::of(id);
  }
  return found;
}

std::optional<NodeId> DiskDamage::with_unfound_damage() const {
  for (const NodeId id : context_.machines.members())
    if (disk(id) != nullptr && disk(id)->may_find_damage()) return id;
  return std::nullopt;
}

bool DiskDamage::may_lose(NodeId id) const {
  // The stand-in costs member 1 its vote, so the cluster cannot afford to lose another disk.
  if (context_.has_stand_in() && id != NodeId{1}) return false;
  // A log that initialises itself needs all of its first members for that.  Until each of them has
  // been up, no disk holds any data, so any disk may be wiped.
  const auto never_up = [&](NodeId each) {
    return context_.judges.facts().replica(each).restores == 0;
  };
  const sim::NodeSet founders = context_.membership.founders();
  if (context_.options.auto_initialise == AutoInitialise::kOn &&
      std::ranges::any_of(context_.machines.members_among(founders), never_up))
    return true;
  return context_.membership.survives_loss_of(damaged() | sim::NodeSet::of(id));
}

// Damage can cost a member its whole state, so it is allowed only where the loss of that disk would
// be, or where the disk is damaged already.  A fault whose `arg` is not 0 skips this rule.
bool DiskDamage::may_damage(NodeId id, const sim::Fault& fault) const {
  if (disk(id) == nullptr) return false;
  if (context_.has_stand_in() && id != NodeId{1}) return false;
  return fault.arg != 0 || disk(id)->may_find_damage() || may_lose(id);
}

void DiskDamage::flip_bit(NodeId id, const sim::DamageSite& site) {
  HOLDFAST_REQUIRE(disk(id) != nullptr, id);
  disk(id)->before_damage(site.path);
  context_.world.disk(id).file_system().damage(site, sim::FileSystem::Damage::kBit, 0);
}

}  // namespace holdfast::scenarios
