#pragma once

// The port for what surrounds a node and runs on its thread: calls that follow each other, and
// timers.  EventLoop in production, sim::StepLoop in the simulator.

#include <functional>
#include <memory>
#include <utility>

#include "protocol/env/time.h"

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_link {

class Loop {
 public:
  // What is behind a Timer.
  class Alarm {
   public:
    virtual ~Alarm() = default;

    virtual void set(Instant at) = 0;
    virtual void cancel() = 0;
    virtual bool is_set() const = 0;
  };

  virtual ~Loop() = default;

  virtual Instant now() const = 0;

  // Runs `task` later, after everything posted before.
  virtual void post(std::function<void()> task) = 0;

  // Runs `task` at the end of this turn of the loop: when all that had happened was handled, or a
  // good part of it, and before it waits again.  What several calls want done is done once that
  // way.
  virtual void defer(std::function<void()> task) = 0;

  // `fired` may destroy its Timer.
  virtual std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) = 0;
};

// One alarm.  Belongs to the loop's thread.
class Timer {
 public:
  // `loop` outlives it.
  Timer(Loop& loop, std::function<void()> fired) : alarm_(loop.make_alarm(std::move(fired))) {}

  // Does not fire any more.
  ~Timer() { cancel(); }

  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Fires once when the loop's clock shows `at`, as a call of its own; replaces what was set.
  void set(Instant at) { alarm_->set(at); }

  void cancel() { alarm_->cancel(); }

  bool is_set() const { return alarm_->is_set(); }

 private:
  std::shared_ptr<Loop::Alarm> alarm_;
};

}  // namespace holdfast::protocol_link
