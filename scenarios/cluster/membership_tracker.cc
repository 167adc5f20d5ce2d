#include "scenarios/cluster/membership_tracker.h"

#include <algorithm>

#include "protocol/model/events.h"

namespace holdfast::scenarios {

std::vector<MembershipTracker::List> MembershipTracker::lists_in_use() const {
  std::vector<List> in_use;
  for (auto at = lists_.rbegin(); at != lists_.rend(); ++at) {
    const List& list = at->second;
    in_use.push_back(list);
    int stored = 0;
    for_each_node(list.members & voting_, [&](NodeId id) {
      const auto found = stored_versions_.find(id);
      if ((found == stored_versions_.end() ? 0 : found->second) >= at->first) ++stored;
    });
    if (stored >= list.quorum) break;
  }
  return in_use;
}

sim::NodeSet MembershipTracker::ever_listed() const {
  sim::NodeSet all;
  for (const auto& [version, list] : lists_)
    all = all | list.members;
  return all;
}

MembershipTracker::Change MembershipTracker::changes_under_way() const {
  const sim::NodeSet& members = lists_.rbegin()->second.members;
  Change all;
  for (const auto& each : changes_) {
    const OpenChange change = each.lock();
    if (!change) continue;
    all.joining = all.joining | (change->joining - members);
    all.leaving = all.leaving | (change->leaving & members);
  }
  return all;
}

// Returns true if the next member list, which adds or removes one member, would still have a quorum
// after `id` has lost its disk.  A coordinator may write that list on the strength of answers from
// before the loss, in which a joining machine or a member said that it has the log.
bool MembershipTracker::next_list_survives(NodeId id) const {
  const sim::NodeSet& members = lists_.rbegin()->second.members;
  const sim::NodeSet voters = (members & voting_) - sim::NodeSet::of(id);
  const Change change = changes_under_way();
  const bool can_grow = voters.size() > (members.size() + 1) / 2;
  if (!members.contains(id)) return can_grow || !change.joining.contains(id);
  if (!can_grow && !(change.joining & lost_while_joining_).empty()) return false;
  const bool can_shrink = voters.size() - 1 > (members.size() - 1) / 2;
  return can_shrink || !confirmed_.contains(id) || (change.leaving & voters).empty();
}

// Returns true if every member list in use keeps a quorum of voters when `id` loses its disk.
// While a new list is proposed, no member may lose its disk, because the outcome is not known yet.
bool MembershipTracker::survives_disk_loss(NodeId id) const {
  if (!next_list_survives(id)) return false;
  const sim::NodeSet others = voting_ - sim::NodeSet::of(id);
  return std::ranges::all_of(lists_in_use(), [&](const List& list) {
    if (!list.members.contains(id)) return true;
    return lists_proposed_.empty() && (others & list.members).size() >= list.quorum;
  });
}

bool MembershipTracker::has_quorums(sim::NodeSet healed) const {
  return std::ranges::all_of(lists_in_use(), [&](const List& list) {
    return ((healed & list.members) - lost_).size() >= list.quorum;
  });
}

void MembershipTracker::on_began_voting(NodeId id) {
  voting_ = voting_ | sim::NodeSet::of(id);
  lost_ = lost_ - sim::NodeSet::of(id);
}

void MembershipTracker::on_disk_lost(NodeId id) {
  // The disk counts as lost only if a member votes.  Before that, it holds nothing that others
  // need.
  if (!voting_.empty()) lost_ = lost_ | sim::NodeSet::of(id);
  lost_while_joining_ = lost_while_joining_ | (changes_under_way().joining & sim::NodeSet::of(id));
  stored_versions_.erase(id);
  on_stopped_voting(id);
}

MembershipTracker::OpenChange MembershipTracker::on_change_asked(Change change) {
  std::erase_if(changes_, [](const auto& each) { return each.expired(); });
  if (changes_.empty()) lost_while_joining_ = {};
  OpenChange open = std::make_shared<const Change>(change);
  changes_.push_back(open);
  return open;
}

MembershipTracker::OpenChange MembershipTracker::on_goal_asked(
    const std::vector<ListedMember>& goal) {
  sim::NodeSet wanted;
  for (const ListedMember& member : goal)
    wanted = wanted | sim::NodeSet::of(member.id);
  const sim::NodeSet& members = lists_.rbegin()->second.members;
  return on_change_asked({.joining = wanted - members, .leaving = members - wanted});
}

void MembershipTracker::on_list(const MemberList& list) {
  if (list.version != lists_.rbegin()->first) return;
  goal_ = list.goal.empty() ? nullptr : on_goal_asked(list.goal);
}

void MembershipTracker::on_event(const sim::TraceEvent& event) {
  const std::uint64_t* const words = event.words.begin();
  if (event.kind == EventKind::kMembersChanged) {
    // The event has one bit for each member, at the index of its id.
    ByteSet ids;
    std::copy_n(words + 2, ids.words.size(), ids.words.begin());
    sim::NodeSet members;
    for_each(ids, [&](std::size_t id) {
      members = members | sim::NodeSet::of({static_cast<std::uint8_t>(id)});
    });
    if (words[0] > lists_.rbegin()->first) {
      goal_.reset();
      lost_while_joining_ = {};
    }
    lists_[words[0]] = {.members = members, .quorum = members.size() / 2 + 1};
  } else if (event.kind == EventKind::kMembersStored) {
    std::uint64_t& version = stored_versions_[event.node];
    version = std::max(version, words[0]);
  } else if (event.kind == EventKind::kProposed && (words[2] & 4) != 0) {
    lists_proposed_[words[0]] = on_change_asked(changes_under_way());
  } else if (event.kind == EventKind::kSettled && words[2] != 0) {
    confirmed_[event.node] = std::max(confirmed_[event.node], words[1]);
  } else if (event.kind == EventKind::kLearned) {
    lists_proposed_.erase(words[0]);
    std::erase_if(confirmed_, [&](const auto& each) { return each.second < words[0]; });
  }
}

}  // namespace holdfast::scenarios
