#include "protocol/server/append_batcher.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {

AppendBatcher::AppendBatcher(Loop& loop, std::function<void()> wait_ended)
    : loop_(loop),
      timer_(loop, std::move(wait_ended)) {}

void AppendBatcher::add(PendingRequest append) {
  if (batch_.empty()) oldest_arrival_ = loop_.now();
  const std::size_t entries = entries_in(append.request);
  HOLDFAST_REQUIRE(entries > 0);
  entries_ += entries;
  batch_.push_back(std::move(append));
}

std::vector<PendingRequest> AppendBatcher::take_batch() {
  if (batch_.empty()) return {};
  policy_.note(entries_ + in_progress_);
  const Instant due = oldest_arrival_ + policy_.wait_max();
  if (policy_.is_enough(entries_) || due <= loop_.now()) {
    policy_.begin();
    in_progress_ += std::exchange(entries_, 0);
    return std::exchange(batch_, {});
  }
  // A timer that was set for an earlier batch may fire too early, and is then set again.
  if (!timer_.is_set() || due < timer_at_) timer_.set(timer_at_ = due);
  return {};
}

void AppendBatcher::on_answered(std::size_t entries) {
  HOLDFAST_REQUIRE(entries <= in_progress_, entries, in_progress_);
  in_progress_ -= entries;
}

void AppendBatcher::check_state() const {
  std::size_t entries = 0;
  for (const PendingRequest& append : batch_)
    entries += entries_in(append.request);
  HOLDFAST_CHECK(entries == entries_, entries, entries_);
}

}  // namespace holdfast::protocol_server
