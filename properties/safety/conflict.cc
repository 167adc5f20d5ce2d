#include "properties/safety/conflict.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "protocol/model/replica_store.h"

namespace holdfast::properties {

void Conflict::on_event(const Event& e) {
  if (!watches_) return;
  if (e.kind == EventKind::kStopped) {
    // If two members have learned different values at one position, a member must stop.  It is not
    // enough that a listener (a machine without a vote, whose status is kEmpty) stops.
    if (facts().replica(e.node).status == Status::kEmpty) return;
    noticed_ |= static_cast<StoreError::Kind>(e.word(0)) == StoreError::Kind::kConflict;
    return;
  }
  const Learning learning = Learning::of(e);
  if (!learning.value.tombstone()) learned_[learning.position][e.node] = learning.value;
}

void Conflict::finish() {
  if (noticed_) return;
  for (const auto& [position, values] : learned_) {
    std::optional<std::pair<NodeId, ValueName>> first;
    for (const auto& [node, value] : values) {
      const ReplicaView& view = facts().replica(node);
      if (position < view.begin || !view.learned.contains(position)) continue;
      if (!first) first.emplace(node, value);
      if (first->second.digest == value.digest) continue;
      return violated(
          node,
          fmt::format("position {}: this member has learned {} and member {} has learned "
                      "{}, and neither has detected the conflict",
                      position.value,
                      show(value),
                      first->first.value,
                      show(first->second)));
    }
  }
}

}  // namespace holdfast::properties
