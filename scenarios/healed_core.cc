#include "scenarios/healed_core.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/plan/keyed_random.h"

#include "scenarios/cluster/cluster.h"

namespace holdfast::scenarios {
namespace {

using sim::KeyedRandom;
using sim::NodeSet;

// Draws the healed members for a run in which the members change.  They include a quorum of every
// member list that is still in use.
NodeSet draw_core_of_lists(const Cluster& cluster, const KeyedRandom& key) {
  const auto lists = cluster.lists_in_use();
  const auto decides = [&](NodeSet core) {
    return std::ranges::all_of(lists, [&](const Cluster::List& list) {
      return (core & list.members & cluster.voting()).size() >= list.quorum;
    });
  };
  std::vector<NodeId> all;
  for_each_node(NodeSet::first(cluster.members()), [&](NodeId id) { all.push_back(id); });
  std::ranges::sort(all, {}, [&](NodeId id) { return key.at(id.value).draw(); });
  NodeSet core;
  for (const NodeId id : all) {
    const bool joins = !decides(core) || sim::chance(key.at("joins").at(id.value).draw(), 500'000);
    if (joins) core = core | NodeSet::of(id);
  }
  return core;
}

}  // namespace

NodeSet draw_core(const RunPlan& plan, const Cluster& cluster) {
  const KeyedRandom key = KeyedRandom(plan.world.seed).at("core");
  // A stand-in, and then member 1 itself, may still have to recover, which takes all other members.
  if (plan.cluster.stand_in_at != Duration()) return NodeSet::first(cluster.members());
  if (plan.cluster.newcomers != 0 || plan.cluster.clients.on != 0)
    return draw_core_of_lists(cluster, key);
  std::vector<NodeId> candidates;
  NodeSet core;
  for (int i = 0; i < plan.world.nodes; ++i) {
    const NodeId id = sim::node_at(static_cast<unsigned>(i));
    if (cluster.voting().contains(id)) {
      candidates.push_back(id);
    } else if (sim::chance(key.at("joins").at(id.value).draw(), 500'000)) {
      core = core | NodeSet::of(id);
    }
  }
  const auto by_draw = [&](NodeId id) { return key.at(id.value).draw(); };
  std::sort(candidates.begin(), candidates.end(), [&](NodeId a, NodeId b) {
    return std::pair(by_draw(a), a) < std::pair(by_draw(b), b);
  });
  const auto quorum = static_cast<std::size_t>(plan.world.quorum);
  if (candidates.size() < quorum) return NodeSet::first(cluster.members());
  const std::size_t size =
      quorum + sim::below(key.at("size").draw(), candidates.size() - quorum + 1);
  for (std::size_t i = 0; i < size; ++i)
    core = core | NodeSet::of(candidates[i]);
  return core;
}

}  // namespace holdfast::scenarios
