#include "scenarios/cluster/conditions.h"

#include <utility>

namespace holdfast::scenarios {

Conditions::Conditions(Duration bound, Host host)
    : host_(std::move(host)),
      overdue_after_(host_.age_limit + bound / 4) {
  host_.truthful.allow(bound.ns());
}

void Conditions::disturb() {
  acknowledged_.clear();
  host_.truthful.excuse();
}

void Conditions::look(std::optional<Position> acknowledged) {
  const sim::World& world = host_.world;
  const Instant now = world.now();
  acknowledged_.emplace_back(now, acknowledged);
  while (acknowledged_.size() > 1 && acknowledged_[1].first + overdue_after_ <= now)
    acknowledged_.pop_front();
  const auto runs = [&](NodeId id) { return world.up(id) && !world.paused(id); };
  const NodeId clients = sim::node_at(static_cast<unsigned>(host_.members));
  if (links_.have_changed(world) || !host_.faults.degraded(now).empty() || !runs(clients))
    return disturb();
  sim::NodeSet voters;
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    if (!runs(id)) return;
    if (!world.linked(id, clients)) host_.truthful.excuse();
    const Node* const node = host_.node(id);
    if (node->is_ready() && node->image().metadata().status == Status::kVoting)
      voters = voters | sim::NodeSet::of(id);
  });
  if (std::exchange(voters_, voters) != voters) disturb();
}

std::optional<Position> Conditions::overdue() const {
  if (acknowledged_.empty() || host_.world.now() < acknowledged_.front().first + overdue_after_)
    return std::nullopt;
  return acknowledged_.front().second;
}

}  // namespace holdfast::scenarios
