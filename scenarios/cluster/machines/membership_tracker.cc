#include "scenarios/cluster/machines/membership_tracker.h"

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

int MembershipTracker::fewest() const {
  int fewest = founders().size();
  for (const auto& [version, list] : lists_)
    fewest = std::min(fewest, list.members.size());
  return fewest;
}

bool MembershipTracker::survives_loss_of(sim::NodeSet disks) const {
  const sim::NodeSet others = voting_ - disks;
  return std::ranges::all_of(lists_in_use(), [&](const List& list) {
    return (list.members & disks).empty() || (others & list.members).size() >= list.quorum;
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
  stored_versions_.erase(id);
  on_stopped_voting(id);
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
    lists_[words[0]] = {.members = members, .quorum = members.size() / 2 + 1};
    const auto restored = restored_at_.extract(event.node);
    if (restored && restored.mapped() == event.at) stored_versions_[event.node] = words[0];
  } else if (event.kind == EventKind::kRestored) {
    restored_at_[event.node] = event.at;
  } else if (event.kind == EventKind::kMembersStored) {
    std::uint64_t& version = stored_versions_[event.node];
    version = std::max(version, words[0]);
  }
}

}  // namespace holdfast::scenarios
