// The part of Cluster that lets disks be damaged, and checks how members repair them.

#include <algorithm>

#include "properties/safety/repaired.h"
#include "scenarios/cluster/cluster.h"

namespace holdfast::scenarios {

// Damage can cost a member its whole state, so it is allowed only where the loss of that disk would
// be, or where the disk is damaged already.  A fault whose `arg` is not 0 skips this rule.
bool Cluster::may_damage(NodeId id, const sim::Fault& fault) {
  if (!machine(id).damage || rollout_ != nullptr) return false;
  // In these runs a second machine takes the place of member 1, which costs member 1 its vote.  So
  // the cluster cannot afford to lose another member's vote too.
  if (options_.stand_in_at != Duration() && id != NodeId{1}) return false;
  return fault.arg != 0 || machine(id).damage->may_find_damage() || may_wipe(id);
}

std::optional<sim::DamageSite> Cluster::site_of_damage(NodeId id, std::uint64_t key) {
  auto site = machine(id).damage->choose_site(key);
  if (site) world_->at(world_->now(), [this, id, key] { after_damage(id, key); });
  return site;
}

void Cluster::flip_bit(NodeId id, const sim::DamageSite& site) {
  machine(id).damage->before_damage();
  world_->disk(id).file_system().damage(site, sim::FileSystem::Damage::kBit, 0);
}

bool Cluster::was_damaged(NodeId id) {
  return machine(id).damage && machine(id).damage->was_ever_damaged();
}

bool Cluster::has_lost_data(NodeId id) {
  return machine(id).disks_lost != 0 || machine(id).had_copy || was_damaged(id) ||
         (options_.stand_in_at != Duration() && id == NodeId{1});
}

void Cluster::note_refused_repair(std::string_view reason) {
  if (reason.find("needs a cluster of") != std::string_view::npos && membership_.fewest() < 3)
    beyond_promise_ = "a disk was damaged in a cluster that is too small to repair it";
}

void Cluster::after_damage(NodeId id, std::uint64_t key) {
  judge_salvage(id);
  // Some members are stopped before they notice, so that a start finds the damage.
  if (mix(key, 4) % 4 != 0 || node(id) == nullptr || !world_->up(id) || world_->paused(id)) return;
  world_->step(id, [&] {
    node(id)->act([&] { node(id)->fail({StoreError::Kind::kIo, "its operator stops it"}); });
  });
}

void Cluster::judge_salvage(NodeId id) {
  if (!beyond_promise_.empty()) return;
  const sim::NodeSet disks = damaged() | sim::NodeSet::of(id);
  if (const std::string wrong = rescue(disks).wrong; !wrong.empty()) {
    judge_set_.object(
        properties::kBackups,
        id,
        "holdfast rescue of the disks of the nodes " + sim::to_string(disks) + ": " + wrong);
  }
}

// Returns true if this boot of the member is set to rebuild a damaged store.  One boot in four is
// set to "stop" instead, so a damaged member can end several times before it repairs itself.
bool Cluster::rebuilds(NodeId id) {
  return options_.repairs != 0 && mix(mix(seed_, id.value), life(id)) % 4 != 0;
}

sim::NodeSet Cluster::damaged() {
  sim::NodeSet found;
  for (const NodeId id : ids_of(sim::NodeSet::first(nodes_))) {
    const std::optional<DamagedDisk>& damage = machine(id).damage;
    if (damage && (damage->may_find_damage() || damage->has_damaged_copy()))
      found = found | sim::NodeSet::of(id);
  }
  return found;
}

std::optional<NodeId> Cluster::with_unfound_damage() {
  for (const NodeId id : ids_of(damaged()))
    if (machine(id).damage->may_find_damage()) return id;
  return std::nullopt;
}

std::optional<NodeId> Cluster::in_repair() {
  for (const NodeId id : ids_of(sim::NodeSet::first(nodes_))) {
    if (!machine(id).damage || node(id) == nullptr || !node(id)->is_ready()) continue;
    // Until the log has a member list, nothing in a newcomer's directory says that it is not a
    // member.  So such a newcomer is not expected to finish its repair.
    const bool knows_role = node(id)->members().list() || !node(id)->options().newcomer;
    if (!node(id)->image().lost().empty() || (knows_role && machine(id).damage->has_damaged_copy()))
      return id;
  }
  return std::nullopt;
}

bool Cluster::has_lost_for_good() {
  const auto is_gone = [this](Position p, const List& list) {
    int answering = 0;
    for (const NodeId id : ids_of(list.members)) {
      if (node(id) == nullptr || !node(id)->is_open()) continue;
      if (!node(id)->image().missing(p)) return false;
      if (voting().contains(id) && !node(id)->image().lost().contains(p)) ++answering;
    }
    return answering < list.quorum;
  };
  for (const NodeId id : ids_of(sim::NodeSet::first(nodes_))) {
    if (node(id) == nullptr || !node(id)->is_open()) continue;
    // Positions that a member reports as lost count only if a fault has really damaged its disk.
    // Otherwise a bug that loses entries would excuse itself.
    if (!was_damaged(id)) continue;
    for (const Interval& lost : node(id)->image().lost().list()) {
      for (Position p = lost.first; p <= lost.last; p = p.next())
        if (std::ranges::any_of(lists_in_use(), std::bind_front(is_gone, p))) return true;
    }
  }
  return false;
}

// Runs inside the disk job that has opened the store.
bool Cluster::on_store_opened(NodeId id, bool has_rebuilt) {
  if (!machine(id).damage) return false;
  if (has_rebuilt && !rebuilds(id))
    machine(id).wrong_repair = "this member rebuilds its store, although it is set to stop";
  const bool is_rebuilt = machine(id).damage->on_opened();
  machine(id).is_rebuilt |= is_rebuilt;
  return is_rebuilt;
}

// Call before the judges see the first event of a start.
void Cluster::check_rebuild(NodeId id) {
  Machine& own = machine(id);
  if (!own.damage) return;
  if (!own.damage->has_users_file())
    own.wrong_repair = "a rebuild has lost the files of the user's state machine";
  if (!own.wrong_repair.empty() && beyond_promise_.empty())
    judge_set_.object(properties::kRepaired, id, std::exchange(own.wrong_repair, {}));
  if (!std::exchange(own.is_rebuilt, false)) return;
  world_->at(world_->now(), [this, id] { judge_salvage(id); });
  if (!own.durable.take_loss_of_state()) return;
  // Unlike an empty directory, a rebuilt one may have been in use, so its member does not help to
  // found a new log.  The log then cannot begin.
  if (options_.auto_initialise == AutoInitialise::kOn && voting().empty())
    beyond_promise_ = "a founder lost its state to damage before the log began";
  if (was_damaged(id) && own.damage->has_damaged_copy() && judge_set_.durability() != nullptr)
    judge_set_.durability()->on_files_set_aside(id);
  judge_set_.on_wipe(id);
  judge_set_.on_boot(id);
  lose_disk(id);
}

}  // namespace holdfast::scenarios
