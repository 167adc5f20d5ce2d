#pragma once

// An event loop, with timers and posted tasks, for a simulated process whose clock offers only a
// single alarm.  It also implements Clock, so that the node or scheduler in the same process still
// has an alarm of its own.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "protocol/env/clock.h"

#include "protocol/link/loop.h"

namespace holdfast::sim {

class StepLoop final : public protocol_link::Loop, public Clock {
 public:
  // `clock` must outlive this object, and this object must outlive its timers.
  explicit StepLoop(Clock& clock) : clock_(clock) {}

  Instant now() const override { return clock_.now(); }

  void set_alarm(Instant at) override;
  void post(std::function<void()> task) override;

  void defer(std::function<void()> task) override { post(std::move(task)); }

  std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) override;

  void reach(protocol_link::LinkPoint point) override {
    if (reached_) reached_(point);
  }

  // Sets a function that sees each coverage point.
  void tell_reached(std::function<void(protocol_link::LinkPoint)> reached) {
    reached_ = std::move(reached);
  }

  // If the alarm set with set_alarm() is due, clears it and returns true.
  bool take_alarm();

  // Runs the posted tasks and the timers that are due.  Call it at the end of each step (each call
  // of the simulator into the process).  If a step ends without this call, pending work makes the
  // clock's alarm fire immediately.
  void run();

 private:
  class StepAlarm;

  // Orders the timers: first by deadline, then by the order in which they were set.
  using Turn = std::pair<Instant, std::uint64_t>;

  void arm();

  Clock& clock_;
  std::function<void(protocol_link::LinkPoint)> reached_;
  Instant alarm_ = Instant::never();
  std::deque<std::function<void()>> tasks_;
  std::map<Turn, StepAlarm*> timers_;
  std::uint64_t turns_ = 0;
};

}  // namespace holdfast::sim
