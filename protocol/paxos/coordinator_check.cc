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
  std::size_t keys = 0;
  const auto check_write = [&](const std::shared_ptr<Pending>& pending) {
    HOLDFAST_CHECK(!pending->done);
    if (pending->value.key == IdempotencyKey{}) return;
    ++keys;
    const auto* const found = keyed_.find(pending->value.key);
    HOLDFAST_CHECK(found != nullptr && *found == pending, pending->value.key.sequence);
  };
  std::size_t bytes = 0;
  Position position = acknowledged_;
  for (const Slot& slot : window_) {
    position = position.next();
    HOLDFAST_CHECK(slot.position == position, slot.position, position);
    HOLDFAST_CHECK(slot.vote_count == slot.votes.count(), position, slot.vote_count);
    bytes += slot.pending->value.size();
    check_write(slot.pending);
  }
  for (const auto& pending : queue_)
    check_write(pending);
  HOLDFAST_CHECK(bytes == window_bytes_, bytes, window_bytes_);
  HOLDFAST_CHECK(keys == keyed_.size(), keys, keyed_.size());
  HOLDFAST_CHECK(unsent_ <= window_.size(), unsent_, window_.size());
  HOLDFAST_CHECK(window_.empty() || !window_.front().chosen, acknowledged_);
}

}  // namespace holdfast
