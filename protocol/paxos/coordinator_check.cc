// This file has the check of a coordinator's derived state (protocol/env/amount.h).

#include "protocol/env/check.h"

#include "protocol/paxos/coordinator.h"

namespace holdfast {

void Coordinator::check_state() const {
  HOLDFAST_CHECK(w_.requests.is_open(request_) == elected() && !decided_list_, state_);
  if (elected()) {
    // The sleep of drive() is the timer of all resends and deadlines.
    HOLDFAST_CHECK(!work_.has_waiter_without_timer(), term_);
  } else {
    HOLDFAST_CHECK(window_.empty() && queue_.empty(), window_.size(), queue_.size());
    HOLDFAST_CHECK(!retiring_ && !changing_, state_);
  }
  std::size_t spans = 0;
  const auto check_write = [&](const std::shared_ptr<Pending>& pending) {
    HOLDFAST_CHECK(!pending->done);
    spans += pending->key_spans.size();
    std::size_t bytes = pending->value().size();
    for (std::size_t i = 0; i < pending->count(); ++i) {
      if (i > 0) bytes += pending->bytes_at(i)->size();
      const IdempotencyKey key = i == 0 ? pending->value().key : pending->joined[i - 1].key;
      if (key == IdempotencyKey{}) continue;
      const auto found = keyed_.find(key);
      HOLDFAST_CHECK(found && found->write == pending && found->offset == i, key.sequence);
    }
    HOLDFAST_CHECK(bytes == pending->bytes, bytes, pending->bytes);
  };
  std::size_t bytes = 0;
  Position position = acknowledged_;
  for (const Slot& slot : window_) {
    HOLDFAST_CHECK(slot.position == position.next(), slot.position, position);
    position = position + slot.pending->count();
    HOLDFAST_CHECK(slot.last() == position, slot.last(), position);
    HOLDFAST_CHECK(slot.vote_count == slot.votes.count(), position, slot.vote_count);
    bytes += slot.pending->bytes;
    check_write(slot.pending);
  }
  for (const auto& pending : queue_)
    check_write(pending);
  HOLDFAST_CHECK(bytes == window_bytes_, bytes, window_bytes_);
  HOLDFAST_CHECK(spans == keyed_.spans(), spans, keyed_.spans());
  HOLDFAST_CHECK(unsent_ <= window_.size(), unsent_, window_.size());
  HOLDFAST_CHECK(window_.empty() || !window_.front().chosen, acknowledged_);
}

}  // namespace holdfast
