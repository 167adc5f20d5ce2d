#pragma once

// The priority queue that holds the timers of one node's fibers.  Internal to protocol/fiber.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/time.h"

namespace holdfast::internal {

class TimerQueue;

// The base class of an object that can be woken at a deadline.  A timer is *armed* while it is in
// the queue.  It stores its index in the queue, so that it can be removed without a search.
class Timer {
 public:
  bool armed() const { return slot_ != kNowhere; }

 private:
  friend class TimerQueue;
  static constexpr std::size_t kNowhere = ~std::size_t{0};
  std::size_t slot_ = kNowhere;
};

// A binary heap of timers, ordered by deadline, with ties in the order of arming.  An armed timer
// must not be moved or destroyed.
class TimerQueue {
 public:
  bool empty() const { return heap_.empty(); }

  std::size_t size() const { return heap_.size(); }

  // Returns the earliest deadline, or Instant::never() if the queue is empty.
  Instant earliest() const { return heap_.empty() ? Instant::never() : heap_.front().at; }

  // Returns the timer's deadline, or Instant::never() if the timer is not armed.
  Instant due(const Timer& timer) const {
    return timer.armed() ? heap_[timer.slot_].at : Instant::never();
  }

  // Returns true if `a` fires before `b`.  Requires: both timers are armed.
  bool before(const Timer& a, const Timer& b) const {
    HOLDFAST_REQUIRE(a.armed() && b.armed());
    return heap_[a.slot_].before(heap_[b.slot_]);
  }

  // Adds the timer with the deadline `at`.  Requires: the timer is not armed, and `at` is not
  // never().
  void arm(Timer& timer, Instant at) {
    HOLDFAST_REQUIRE(!timer.armed());
    HOLDFAST_REQUIRE(at != Instant::never());
    heap_.emplace_back();
    sift_up(heap_.size() - 1, {at, ++armings_, &timer});
  }

  // Removes the timer from the queue.  Does nothing if the timer is not armed.
  void disarm(Timer& timer) {
    if (timer.armed()) remove(timer.slot_);
  }

  // Disarms and returns the earliest timer if it is due at `now`.  Otherwise returns null.
  Timer* pop_due(Instant now) {
    if (heap_.empty() || heap_.front().at > now) return nullptr;
    Timer* const first = heap_.front().timer;
    remove(0);
    return first;
  }

 private:
  struct Entry {
    Instant at;
    std::uint64_t sequence = 0;
    Timer* timer = nullptr;

    bool before(const Entry& other) const {
      return at != other.at ? at < other.at : sequence < other.sequence;
    }
  };

  void place(std::size_t slot, const Entry& entry) {
    heap_[slot] = entry;
    entry.timer->slot_ = slot;
  }

  void remove(std::size_t slot) {
    HOLDFAST_CHECK(slot < heap_.size(), slot, heap_.size());
    HOLDFAST_CHECK(heap_[slot].timer->slot_ == slot, slot, heap_[slot].timer->slot_);
    heap_[slot].timer->slot_ = Timer::kNowhere;
    const Entry last = heap_.back();
    heap_.pop_back();
    if (slot == heap_.size()) return;
    if (slot > 0 && last.before(heap_[(slot - 1) / 2])) {
      sift_up(slot, last);
    } else {
      sift_down(slot, last);
    }
  }

  // sift_up() and sift_down() insert `entry` at the vacant index `slot`, and move it up or down
  // until the heap is in order.
  void sift_up(std::size_t slot, Entry entry) {
    while (slot > 0) {
      const std::size_t parent = (slot - 1) / 2;
      if (!entry.before(heap_[parent])) break;
      place(slot, heap_[parent]);
      slot = parent;
    }
    place(slot, entry);
  }

  void sift_down(std::size_t slot, Entry entry) {
    for (std::size_t child = 2 * slot + 1; child < heap_.size(); child = 2 * slot + 1) {
      if (child + 1 < heap_.size() && heap_[child + 1].before(heap_[child])) ++child;
      if (!heap_[child].before(entry)) break;
      place(slot, heap_[child]);
      slot = child;
    }
    place(slot, entry);
  }

  std::vector<Entry> heap_;
  std::uint64_t armings_ = 0;
};

}  // namespace holdfast::internal
