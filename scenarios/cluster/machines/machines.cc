#include "scenarios/cluster/machines/machines.h"

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/model/events.h"

namespace holdfast::scenarios {

Machines::Machines(int count, int members, std::uint64_t seed)
    : seed_(seed),
      machines_(static_cast<std::size_t>(count)) {
  HOLDFAST_REQUIRE(members <= count, members, count);
  for_each_node(sim::NodeSet::first(members), [&](NodeId id) { members_.push_back(id); });
}

std::vector<NodeId> Machines::members_among(sim::NodeSet set) const {
  std::vector<NodeId> ids;
  for (const NodeId id : members_)
    if (set.contains(id)) ids.push_back(id);
  return ids;
}

void Machines::on_boot(NodeId id) {
  HOLDFAST_REQUIRE(node(id) == nullptr, id);
  machine(id).is_catching_up = false;
  ++machine(id).life;
}

void Machines::on_power_failed(NodeId id) {
  HOLDFAST_REQUIRE(node(id) == nullptr, id);
  image(id).power_fail(mix(seed_, ++power_failures_));
}

void Machines::attach(NodeId id, Running process) {
  HOLDFAST_REQUIRE(node(id) == nullptr && life(id) > 0, id);
  HOLDFAST_REQUIRE(process.process != nullptr && process.node != nullptr, id);
  machine(id).running = process;
}

void Machines::detach(NodeId id) {
  HOLDFAST_REQUIRE(node(id) != nullptr, id);
  machine(id).previous_boot = node(id)->as_previous_boot();
  machine(id).running = {};
}

void Machines::on_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kCatchingUp) machine(event.node).is_catching_up = true;
  if (event.kind == EventKind::kCaughtUp) machine(event.node).is_catching_up = false;
}

}  // namespace holdfast::scenarios
