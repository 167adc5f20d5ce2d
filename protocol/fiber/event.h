#pragma once

// Event lets fibers wait until other code notifies them, like a condition variable.

#include "protocol/env/time.h"

#include "protocol/fiber/scheduler.h"

namespace holdfast {

namespace internal {

// A list of waiting fibers, in the order in which they began to wait.
struct WaitList {
  FiberState* first = nullptr;
  FiberState* last = nullptr;
};

}  // namespace internal

// The primitive on which the other ways of waiting are built.
//
// An event stores no notifications: a notification is lost if no fiber is waiting.  So always wait
// in a loop that checks the condition.  The event must outlive all waits on it, and the scheduler
// must outlive every use of the event.
class Event {
 public:
  explicit Event(Scheduler& scheduler) : engine_(*scheduler.engine_) {}

  // Requires: no fiber is waiting on the event.
  ~Event();

  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  // Waits for a notification.  Throws Cancelled if the fiber is cancelled.  Call only from a fiber.
  void wait();

  // Like wait(), but returns false if `deadline` comes before a notification.  With a deadline in
  // the past, the fiber yields once, and the call returns false unless a notification came
  // meanwhile.  Throws Cancelled if the fiber is cancelled.
  [[nodiscard]] bool wait_until(Instant deadline);

  // Waits until `ready()` returns true.  `ready` is called immediately and after each notification,
  // so it must depend only on state whose changes are followed by a notification.  Call only from a
  // fiber.
  template <typename Ready>
  void await(Ready ready) {
    if (ready()) return;
    while (true) {
      wait();
      if (ready()) return;
      still_waiting();
    }
  }

  // Like await(), but stops waiting at `deadline`, where it calls `ready` once more.  Returns the
  // last result of `ready()`.
  template <typename Ready>
  [[nodiscard]] bool await_until(Instant deadline, Ready ready) {
    if (ready()) return true;
    while (true) {
      if (!wait_until(deadline)) return ready();
      if (ready()) return true;
      still_waiting();
    }
  }

  // Wakes all waiting fibers, in the order in which they began to wait.  May be called from
  // anywhere on the scheduler's thread, inside or outside a fiber.
  void notify_all() {
    if (waiters_.first) notify_waiters();
  }

  // Like notify_all(), but wakes only the fiber that has waited longest.  If that fiber is
  // cancelled before it runs, the next waiter gets the notification.
  void notify_one() {
    if (waiters_.first) notify_waiter();
  }

  // Returns true if a fiber waits here that only a notification can wake.  For check_state().
  bool has_waiter_without_timer() const;

 private:
  void still_waiting();
  void notify_waiters();
  void notify_waiter();

  internal::Engine& engine_;
  internal::WaitList waiters_;
};

}  // namespace holdfast
