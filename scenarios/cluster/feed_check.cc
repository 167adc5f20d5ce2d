#include "scenarios/cluster/feed_check.h"

#include <algorithm>
#include <cstddef>
#include <set>

namespace holdfast::scenarios {

bool are_places_taken(Cluster& cluster, const sim::NodeSet& healed) {
  // A place counts only while its listener is fed, so a place that was never freed excuses nothing.
  std::set<DirectoryId> fed;
  for_each_node(sim::NodeSet::first(cluster.members()), [&](NodeId id) {
    const Node* const node = cluster.node(id);
    if (node != nullptr && node->is_ready() && node->listener().is_fed())
      fed.insert(node->image().metadata().directory);
  });
  bool has_full = false;
  bool has_free = false;
  for_each_node(healed, [&](NodeId id) {
    const Node* const node = cluster.node(id);
    if (node == nullptr || !node->is_ready()) return;
    if (node->image().metadata().status != Status::kVoting && !node->listener().is_fed()) return;
    const auto taken = std::ranges::count_if(
        node->feeds().fed(), [&](const Feeds::Fed& each) { return fed.contains(each.directory); });
    (static_cast<std::size_t>(taken) < node->options().feeds_max ? has_free : has_full) = true;
  });
  return has_full && !has_free;
}

}  // namespace holdfast::scenarios
