#include "scenarios/cluster/feed_check.h"

#include <cstddef>

namespace holdfast::scenarios {

bool are_places_taken(Cluster& cluster, const sim::NodeSet& healed, NodeId waiting) {
  // The listeners are counted from their side.  The feeder's own list might still hold a listener
  // that has left, and that bug would then excuse itself.
  const auto cut_off_listeners_of = [&](const Node& feeder) {
    std::size_t count = 0;
    for_each_node(sim::NodeSet::first(cluster.members()) - healed, [&](NodeId id) {
      const Node* const node = cluster.node(id);
      if (node == nullptr || !node->is_ready() || cluster.world().linked(id, waiting)) return;
      if (node->listener().upstream() == feeder.options().address) ++count;
    });
    return count;
  };
  bool has_full = false;
  bool has_free = false;
  for_each_node(healed, [&](NodeId id) {
    const Node* const node = cluster.node(id);
    if (node == nullptr || !node->is_ready()) return;
    if (node->image().metadata().status != Status::kVoting && !node->listener().is_fed()) return;
    (cut_off_listeners_of(*node) < node->options().feeds_max ? has_free : has_full) = true;
  });
  return has_full && !has_free;
}

}  // namespace holdfast::scenarios
