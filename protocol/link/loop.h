#pragma once

// The interface of the event loop, which runs tasks and timers one after another on the member's
// thread.  It is implemented by EventLoop in production and by sim::StepLoop in the simulator.

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "protocol/env/namespaces.h"
#include "protocol/env/time.h"

namespace holdfast::protocol_link {

// The coverage points of this folder, which may not include protocol/model/points.h.  Each has a
// row of the same name there.
enum class LinkPoint : std::uint8_t {
  kWindowUnused,
  kSendQueueFull,
  kQueueFlushed,
  kWaitingFrameLost
};

class Loop {
 public:
  // The loop's implementation of one Timer.
  class Alarm {
   public:
    virtual ~Alarm() = default;

    virtual void set(Instant at) = 0;
    virtual void cancel() = 0;
    virtual bool is_set() const = 0;
  };

  virtual ~Loop() = default;

  virtual Instant now() const = 0;

  // Runs `task` later, after all tasks that were posted before it.
  virtual void post(std::function<void()> task) = 0;

  // Runs `task` at the end of the current iteration of the loop: after all pending events (or a
  // large batch of them) have been handled, and before the loop waits again.  If several callbacks
  // need the same work, deferring it lets the work be done once for all of them.
  virtual void defer(std::function<void()> task) = 0;

  // Creates an alarm that calls `fired`.  The callback may destroy the Timer that owns the alarm.
  virtual std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) = 0;

  // Reports a coverage point.  Only simulations count them.
  virtual void reach(LinkPoint /*point*/) {}
};

// A one-shot timer that can be set repeatedly.  Use it only on the loop's thread.
class Timer {
 public:
  // `loop` must outlive the timer.
  Timer(Loop& loop, std::function<void()> fired) : alarm_(loop.make_alarm(std::move(fired))) {}

  // Cancels the timer.
  ~Timer() { cancel(); }

  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Makes the timer fire once, in a separate callback of the loop, when the loop's clock reaches
  // `at`.  Replaces any earlier setting.
  void set(Instant at) { alarm_->set(at); }

  void cancel() { alarm_->cancel(); }

  bool is_set() const { return alarm_->is_set(); }

 private:
  std::shared_ptr<Loop::Alarm> alarm_;
};

}  // namespace holdfast::protocol_link
