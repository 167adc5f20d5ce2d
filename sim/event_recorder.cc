#include "sim/event_recorder.h"

#include <algorithm>

#include "protocol/env/check.h"

namespace holdfast::sim {

void EventRecorder::open(Instant now, const QueuedEvent& event, std::uint64_t content) {
  current_ = {.index = events_++,
              .time_ns = now.ns(),
              .content = content,
              .fingerprint = 0,
              .life = event.life,
              .kind = event.kind,
              .node = event.node,
              .from = event.from};
  const auto entity = static_cast<std::uint64_t>(event.kind) << 16 | event.node << 8 | event.from;
  fold(static_cast<std::uint64_t>(now.ns()) ^ entity << 40);
  fold(content);
}

void EventRecorder::set_node(NodeId node) {
  current_.node = node.value;
  fold(node.value);
}

void EventRecorder::close() {
  if (!is_on_) return;
  current_.fingerprint = fingerprint_.value();
  recent_[current_.index % kRecentEvents] = current_;
  if (sink_ != nullptr) sink_->on_world_event(current_);
}

void EventRecorder::turn_off() {
  HOLDFAST_REQUIRE(sink_ == nullptr);
  is_on_ = false;
}

std::vector<EventRecord> EventRecorder::recent() const {
  const std::uint64_t count = std::min<std::uint64_t>(events_, kRecentEvents);
  std::vector<EventRecord> records;
  records.reserve(count);
  for (std::uint64_t i = events_ - count; i < events_; ++i) {
    records.push_back(recent_[i % kRecentEvents]);
  }
  return records;
}

}  // namespace holdfast::sim
