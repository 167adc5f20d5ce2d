#include "scenarios/plan/plan_items.h"

#include <optional>
#include <vector>

#include "sim/plan/topology.h"

namespace holdfast::scenarios {
namespace {

NodeId moved(NodeId node, NodeId member) {
  return {static_cast<std::uint8_t>(node.value - (node.value > member.value ? 1 : 0))};
}

// Returns `nodes` without `member`, and with each higher id lowered by one to close the gap.
sim::NodeSet without(const sim::NodeSet& nodes, NodeId member) {
  sim::NodeSet fewer;
  for_each_node(nodes - sim::NodeSet::of(member),
                [&](NodeId node) { fewer = fewer | sim::NodeSet::of(moved(node, member)); });
  return fewer;
}

sim::LinkSet without(const sim::LinkSet& links, NodeId member) {
  sim::LinkSet fewer;
  for_each_link(links, [&](NodeId from, NodeId to) {
    if (from == member || to == member) return;
    fewer.add(moved(from, member), sim::NodeSet::of(moved(to, member)));
  });
  return fewer;
}

// Returns the fault for a cluster from which `member` is removed, or nullopt if the fault concerned
// only that member.
std::optional<sim::Fault> without(sim::Fault fault, NodeId member) {
  if (NodeId* target = std::get_if<NodeId>(&fault.target)) {
    if (*target == member) return std::nullopt;
    *target = moved(*target, member);
  }
  const bool was_empty = fault.group.empty();
  fault.group.nodes = without(fault.group.nodes, member);
  fault.group.links = without(fault.group.links, member);
  // The fault is dropped, because an empty group would mean all nodes.
  if (!was_empty && fault.group.empty()) return std::nullopt;
  return fault;
}

}  // namespace

void erase_items(RunPlan& plan, std::size_t from, std::size_t end) {
  struct Item {
    Duration at;
    bool operation;
    std::size_t index;
  };

  std::vector<Item> items;
  for (std::size_t i = 0; i < plan.faults.size(); ++i)
    items.push_back({plan.faults[i].at, false, i});
  for (std::size_t i = 0; i < plan.operations.size(); ++i)
    items.push_back({plan.operations[i].at, true, i});
  std::ranges::stable_sort(items, {}, &Item::at);
  std::vector<bool> faults(plan.faults.size());
  std::vector<bool> operations(plan.operations.size());
  for (std::size_t i = from; i < std::min(end, items.size()); ++i)
    (items[i].operation ? operations : faults)[items[i].index] = true;
  std::size_t next = 0;
  std::erase_if(plan.faults, [&](const sim::Fault&) { return faults[next++]; });
  next = 0;
  std::erase_if(plan.operations, [&](const Operation&) { return operations[next++]; });
}

Duration last_time(const RunPlan& plan) {
  Duration last;
  for_each_time(plan, [&](const Duration& at) { last = std::max(last, at); });
  return last;
}

RunPlan without_member(const RunPlan& plan, NodeId member) {
  RunPlan fewer = plan;
  fewer.world.nodes -= 1;
  fewer.world.quorum = fewer.world.nodes / 2 + 1;
  fewer.faults.clear();
  for (const sim::Fault& fault : plan.faults)
    if (const auto moved = without(fault, member)) fewer.faults.push_back(*moved);
  std::erase_if(fewer.operations, [&](const Operation& o) { return o.node == member; });
  for (Operation& operation : fewer.operations) {
    operation.node = moved(operation.node, member);
    operation.members = without(operation.members, member);
  }
  const auto preferred = static_cast<std::int64_t>(member.value);
  if (fewer.cluster.preferred > preferred) --fewer.cluster.preferred;
  if (fewer.cluster.preferred > fewer.world.nodes) fewer.cluster.preferred = 0;
  return fewer;
}

}  // namespace holdfast::scenarios
