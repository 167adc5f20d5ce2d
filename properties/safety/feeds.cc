#include "properties/safety/feeds.h"

#include <algorithm>

#include <fmt/format.h>

namespace holdfast::properties {

Feeds::Feeds(const JudgeContext& context)
    : Judge(kFeeds, {EventKind::kLearned, EventKind::kListening, EventKind::kFeeding}, context) {}

void Feeds::on_event(const Event& e) {
  if (e.kind == EventKind::kLearned) {
    learned(e);
  } else if (e.kind == EventKind::kListening) {
    moved(e);
  } else if (e.word(0) > e.word(1)) {
    violated(
        e,
        fmt::format("this machine serves {} listeners, but its limit is {}", e.word(0), e.word(1)));
  }
  if (!circles_.empty()) look_at_circles();
}

void Feeds::learned(const Event& e) {
  const Learning learning = Learning::of(e);
  if (learning.value.type() == ValueType::kTruncate) beginnings_.insert(learning.truncate_to);
  const ReplicaView& view = facts().replica(e.node);
  const auto listener = listeners_.find(e.node);
  if (view.status != Status::kEmpty || listener == listeners_.end()) return;
  // The order of learning is checked only while the machine copies the log from one other machine.
  // An empty machine that is to become a voter recovers from several members, in any order.
  if (!listener->second.is_fed) return;
  // The order of learning is not checked for a machine that any member list names, because members
  // send what they learn to all listed machines, and those messages may arrive in any order.
  const auto member = facts().member(e.node);
  const bool is_named = member && std::ranges::any_of(facts().chosen().lists(), [&](const auto& l) {
                          return l.second.members.contains(*member);
                        });
  if (learning.value.is_list() || is_named) return;
  Position& floor = listener->second.floor;
  floor = std::max(floor, view.begin);
  if (learning.value.type() == ValueType::kTruncate) floor = std::max(floor, learning.truncate_to);
  if (learning.value.tombstone()) floor = std::max(floor, learning.position);
  // A listener is allowed to skip the truncated start of the log.  It reports the skip only once
  // its disk has stored it, so `floor` can lag behind.  Every position to which the log was
  // truncated (`beginnings_`) is therefore accepted as a starting point too.
  if (learning.position <= floor || beginnings_.contains(learning.position)) return;
  const Position before = learning.position.previous();
  if (view.learned.contains(before)) return;
  violated(e,
           fmt::format("this listener learned position {}, but never had the position before it",
                       learning.position.value));
}

void Feeds::moved(const Event& e) {
  Listener& listener = listeners_[e.node];
  listener.self = e.word(0);
  listener.upstream = e.word(1);
  listener.is_fed = e.word(2) != 0;
  std::erase_if(circles_, [&](const auto& entry) { return !is_in_circle(entry.first); });
  if (is_in_circle(e.node)) circles_.emplace(e.node, e.time_ns);
}

bool Feeds::is_in_circle(NodeId node) const {
  const auto start = listeners_.find(node);
  if (start == listeners_.end()) return false;
  std::uint64_t upstream = start->second.upstream;
  for (std::size_t steps = 0; upstream != 0 && steps < listeners_.size(); ++steps) {
    if (upstream == start->second.self) return true;
    const auto next = std::ranges::find_if(
        listeners_, [&](const auto& entry) { return entry.second.self == upstream; });
    if (next == listeners_.end()) return false;
    upstream = next->second.upstream;
  }
  return false;
}

void Feeds::look_at_circles() {
  if (!healed_ns_ || longest_ns_ == 0) return;
  for (auto& [node, since] : circles_) {
    const std::int64_t lasts = facts().time_ns() - std::max(since, *healed_ns_);
    if (lasts <= longest_ns_) continue;
    violated(
        node,
        fmt::format("this listener has been in a cycle of upstreams for {} ms", lasts / 1'000'000));
    // `since` is when the listener began to copy the log in a cycle of listeners.  It is moved far
    // into the future, so that the same cycle is not reported again.
    since = facts().time_ns() + longest_ns_ * 1000;
  }
}

void Feeds::on_crash(NodeId node) {
  listeners_.erase(node);
  circles_.erase(node);
}

void Feeds::on_heal(std::span<const NodeId> core) {
  look_at_circles();
  healed_ns_ = facts().time_ns();
  // The simulator has ended the faults only for the nodes in `core`.  Other listeners are no longer
  // checked, because their faults may keep them in a cycle of copying from each other.
  std::erase_if(listeners_, [&](const auto& entry) {
    return std::ranges::find(core, entry.first) == core.end();
  });
  std::erase_if(circles_, [&](const auto& entry) { return !is_in_circle(entry.first); });
}

void Feeds::finish() {
  look_at_circles();
}

}  // namespace holdfast::properties
