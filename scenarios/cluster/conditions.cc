#include "scenarios/cluster/conditions.h"

#include <algorithm>
#include <utility>

namespace holdfast::scenarios {
namespace {

using sim::FaultKind;

constexpr FaultKind kDegradingFaults[] = {FaultKind::kClog,
                                          FaultKind::kLoss,
                                          FaultKind::kCorrupt,
                                          FaultKind::kSlow,
                                          FaultKind::kDrift,
                                          FaultKind::kDiskSlow,
                                          FaultKind::kOpenError,
                                          FaultKind::kReadError,
                                          FaultKind::kWriteError,
                                          FaultKind::kSyncError,
                                          FaultKind::kDirectoryError};

}  // namespace

Conditions::Conditions(properties::JudgeSet& judge_set, Duration bound, Host host)
    : available_(*judge_set.available()),
      truthful_(*judge_set.truthful()),
      host_(std::move(host)),
      overdue_after_(host_.age_limit + bound / 4) {
  available_.allow(bound.ns());
  truthful_.allow(bound.ns());
}

void Conditions::on_fault(const sim::FaultNote& note) {
  const bool began = note.moment == sim::FaultMoment::kBegan;
  if (!began && note.moment != sim::FaultMoment::kEnded) return;
  disturb(note.at);
  const FaultKind kind = note.fault.kind;
  if (std::ranges::count(kDegradingFaults, kind) != 0) degrading_faults_ += began ? 1 : -1;
  if (kind == FaultKind::kDiskFull || kind == FaultKind::kDiskStall)
    disk_faults_[note.node] += began ? 1 : -1;
}

void Conditions::note_acknowledged(Instant now, std::optional<Position> position) {
  acknowledged_.emplace_back(now, position);
  while (acknowledged_.size() > 1 && acknowledged_[1].first + overdue_after_ <= now)
    acknowledged_.pop_front();
}

std::optional<Position> Conditions::overdue(Instant now) const {
  if (acknowledged_.empty() || now < acknowledged_.front().first + overdue_after_)
    return std::nullopt;
  return acknowledged_.front().second;
}

void Conditions::disturb(Instant now) {
  acknowledged_.clear();
  unreachable_at_ = now;
  available_.excuse(now.ns());
  truthful_.excuse();
}

bool Conditions::runs(const sim::World& world, NodeId id) const {
  return world.up(id) && !world.paused(id);
}

bool Conditions::is_reached(const sim::World& world, NodeId id) const {
  return world.linked(id, host_.clients) && host_.finds_name_of(id);
}

sim::NodeSet Conditions::healthy_members(const sim::World& world) const {
  sim::NodeSet well;
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    const Node* const node = host_.node(id);
    if (!runs(world, id) || !node->is_ready() || !is_reached(world, id)) return;
    if (disk_faults_.contains(id) && disk_faults_.at(id) > 0) return;
    if (node->image().metadata().status == Status::kVoting) well = well | sim::NodeSet::of(id);
  });
  return well;
}

// Returns true if damage has taken an entry from one of `members`, and none of them has learned it.
// That member does not vote there (I21), so these members may be unable to fill the position.
bool Conditions::lack_lost_entry(const sim::NodeSet& members) const {
  bool lack = false;
  for_each_node(members, [&](NodeId id) {
    if (!host_.was_damaged(id)) return;
    const LogImage& image = host_.node(id)->image();
    const std::optional<Position> last = image.lost().last();
    for (Position p = image.first_missing(Position{}); last && p <= *last; p = p.next()) {
      bool is_lacked = image.lost().contains(p);
      for_each_node(members,
                    [&](NodeId other) { is_lacked &= host_.node(other)->image().missing(p); });
      lack |= is_lacked;
    }
  });
  return lack;
}

// Returns true if some of the members in `well` have links to each other, have the entries that
// they have lost among them, and form a quorum of every member list that is in use.
bool Conditions::has_quorum(const sim::World& world, const sim::NodeSet& well) const {
  const auto lists = host_.membership.lists_in_use();
  for (std::uint64_t bits = 1; bits < std::uint64_t{1} << host_.members; ++bits) {
    const sim::NodeSet some(bits);
    const auto is_quorum_of = [&](const MembershipTracker::List& list) {
      return (some & list.members).size() >= list.quorum;
    };
    if (!(some - well).empty() || !std::ranges::all_of(lists, is_quorum_of)) continue;
    bool linked = true;
    for_each_node(some, [&](NodeId a) {
      for_each_node(some, [&](NodeId b) { linked = linked && (a == b || world.linked(a, b)); });
    });
    if (linked && !lack_lost_entry(some)) return true;
  }
  return false;
}

void Conditions::look(const sim::World& world) {
  if (degrading_faults_ > 0 || !runs(world, host_.clients)) return disturb(world.now());
  const sim::NodeSet well = healthy_members(world);
  if (std::exchange(healthy_, well) != well) disturb(world.now());
  bool reaches_coordinator = true;
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    if (!runs(world, id) || is_reached(world, id)) return;
    truthful_.excuse();
    if (host_.node(id)->coordinating()) reaches_coordinator = false;
  });
  if (reaches_coordinator && has_quorum(world, well)) {
    available_.look(world.now().ns());
  } else {
    available_.excuse(world.now().ns());
    unreachable_at_ = world.now();
  }
}

void Conditions::probed(const sim::World& world, const properties::Truthful::Turn& turn) {
  truthful_.look(world.now().ns(), turn);
}

}  // namespace holdfast::scenarios
