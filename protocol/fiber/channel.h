#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/event.h"

namespace holdfast {

// A bounded first-in, first-out queue between fibers.
//
// Waiting fibers are woken in the order in which they began to wait, but nothing is reserved for
// them.  If another fiber takes the item (or the free slot) first, the woken fiber waits again,
// behind the other waiters.  Cancelling a waiting fiber loses no item: the next waiter is woken
// instead.
template <typename T>
class Channel {
 public:
  // Requires: capacity > 0.
  Channel(Scheduler& scheduler, std::size_t capacity)
      : not_empty_(scheduler),
        not_full_(scheduler),
        capacity_(capacity) {
    HOLDFAST_REQUIRE(capacity > 0);
  }

  // Adds `item`, and first waits while the channel is full.
  void push(T item) {
    while (items_.size() >= capacity_)
      not_full_.wait();
    items_.push_back(std::move(item));
    not_empty_.notify_one();
  }

  // Adds `item`, or returns false without adding it if the channel is full.  May be called outside
  // a fiber.
  [[nodiscard]] bool try_push(T item) {
    if (items_.size() >= capacity_) return false;
    items_.push_back(std::move(item));
    not_empty_.notify_one();
    return true;
  }

  // Removes and returns the oldest item, and first waits while the channel is empty.
  T pop() {
    while (items_.empty())
      not_empty_.wait();
    return take();
  }

  // Like pop(), but returns nullopt if the channel is still empty at `deadline`.
  std::optional<T> pop_until(Instant deadline) {
    while (items_.empty()) {
      if (!not_empty_.wait_until(deadline) && items_.empty()) return std::nullopt;
    }
    return take();
  }

  std::size_t size() const { return items_.size(); }

  bool empty() const { return items_.empty(); }

 private:
  T take() {
    HOLDFAST_CHECK(items_.size() <= capacity_, items_.size(), capacity_);
    T item = std::move(items_.front());
    items_.pop_front();
    not_full_.notify_one();
    return item;
  }

  std::deque<T> items_;
  Event not_empty_;
  Event not_full_;
  std::size_t capacity_;
};

}  // namespace holdfast
