#include "scenarios/cluster/machines/repairs.h"

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"

namespace holdfast::scenarios {

std::optional<sim::DamageSite> Repairs::plan_damage(NodeId id, std::uint64_t key) {
  HOLDFAST_REQUIRE(damage_.disk(id) != nullptr, id);
  auto site = damage_.disk(id)->choose_site(key);
  if (site) context_.world.at(context_.world.now(), [this, id, key] { after_damage(id, key); });
  return site;
}

void Repairs::after_damage(NodeId id, std::uint64_t key) {
  rescues_.salvage(id);
  // Some members are stopped before they notice, so that a start finds the damage.
  if (mix(key, 4) % 4 != 0 || !context_.can_step(id)) return;
  Node& node = *context_.machines.node(id);
  context_.world.step(id, [&] {
    node.act([&] { node.fail({StoreError::Kind::kIo, "its operator stops it"}); });
  });
}

bool Repairs::is_set_to_rebuild(NodeId id) const {
  return context_.options.repairs != 0 &&
         mix(mix(context_.seed(), id.value), context_.machines.life(id)) % 4 != 0;
}

Repairs::Store Repairs::on_store_opened(NodeId id, Store reported) {
  DamagedDisk* const disk = damage_.disk(id);
  if (disk == nullptr) return Store::kAsItWas;
  Repair& repair = repairs_[sim::index_of(id)];
  using Setting = properties::RepairCheck::Setting;
  if (reported == Store::kRebuilt)
    repair.check.on_rebuilt(is_set_to_rebuild(id) ? Setting::kRebuild : Setting::kStop);
  const sim::DiskFaultCounts& faults = context_.world.disk(id).faults();
  if (disk->is_damaged() || damage_.may_have_rotted(id) ||
      faults.of(sim::DiskFault::kReadError) + faults.of(sim::DiskFault::kOpenError) > 0)
    context_.machines.durable(id).allow_lost();
  if (!disk->on_opened()) return Store::kAsItWas;
  repair.store = Store::kRebuilt;
  return Store::kRebuilt;
}

Repairs::State Repairs::on_start(NodeId id) {
  const DamagedDisk* const disk = damage_.disk(id);
  if (disk == nullptr) return State::kKept;
  Repair& repair = repairs_[sim::index_of(id)];
  properties::JudgeSet& judges = context_.judges;
  if (!disk->has_users_file()) repair.check.on_users_files_lost();
  if (!context_.excuse.is_given()) repair.check.report(judges, id);
  const Node* const node = context_.machines.node(id);
  if (node != nullptr && disk->was_ever_damaged() && judges.durability() != nullptr) {
    for (const Interval& lost : node->image().lost().list())
      judges.durability()->on_destroyed(lost);
  }
  if (std::exchange(repair.store, Store::kAsItWas) == Store::kAsItWas) return State::kKept;
  context_.world.at(context_.world.now(), [this, id] { rescues_.salvage(id); });
  if (!context_.machines.durable(id).take_loss_of_state()) return State::kKept;
  // Unlike an empty directory, a rebuilt one may have been in use, so its member does not help to
  // found a new log.  The log then cannot begin.
  if (context_.options.auto_initialise == AutoInitialise::kOn &&
      context_.membership.voting().empty())
    context_.excuse.give("a founder lost its state to damage before the log began");
  if (disk->was_ever_damaged() && disk->has_damaged_copy() && judges.durability() != nullptr)
    judges.durability()->on_files_set_aside(id);
  judges.on_wipe(id);
  judges.on_boot(id);
  return State::kLost;
}

std::optional<NodeId> Repairs::in_repair() const {
  for (const NodeId id : context_.machines.members()) {
    const DamagedDisk* const disk = damage_.disk(id);
    const Node* const node = context_.machines.node(id);
    if (disk == nullptr || node == nullptr || !node->is_ready()) continue;
    // Until the log has a member list, nothing in a newcomer's directory says that it is not a
    // member.  So such a newcomer is not expected to finish its repair.
    const bool knows_role = node->members().list() || !node->options().newcomer;
    if (!node->image().lost().empty() || (knows_role && disk->has_damaged_copy())) return id;
  }
  return std::nullopt;
}

// True if no member of `list` has learned `p`, and fewer than a quorum can say how they voted.
bool Repairs::is_gone(Position p, const MembershipTracker::List& list) const {
  int answering = 0;
  for (const NodeId id : context_.machines.members_among(list.members)) {
    const Node* const node = context_.machines.node(id);
    if (node == nullptr || !node->is_open()) continue;
    if (!node->image().missing(p)) return false;
    if (context_.membership.voting().contains(id) && !node->image().lost().contains(p)) ++answering;
  }
  return answering < list.quorum;
}

bool Repairs::has_lost_for_good() const {
  for (const NodeId id : context_.machines.members()) {
    const Node* const node = context_.machines.node(id);
    // Positions that a member reports as lost count only if a fault has really damaged its disk.
    // Otherwise a bug that loses entries would excuse itself.
    if (node == nullptr || !node->is_open() || !damage_.was_damaged(id)) continue;
    for (const Interval& lost : node->image().lost().list()) {
      for (Position p = lost.first; p <= lost.last; p = p.next()) {
        const auto is_gone_in = [&](const auto& list) { return is_gone(p, list); };
        if (std::ranges::any_of(context_.membership.lists_in_use(), is_gone_in)) return true;
      }
    }
  }
  return false;
}

}  // namespace holdfast::scenarios
