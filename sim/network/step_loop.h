#pragma once

// Timers and posted calls for a process that has only a clock with one alarm.  It is a clock
// itself, for the node or the scheduler in that process.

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
  // `clock` outlives it, and it outlives its timers.
  explicit StepLoop(Clock& clock) : clock_(clock) {}

  Instant now() const override { return clock_.now(); }

  void set_alarm(Instant at) override;
  void post(std::function<void()> task) override;

  void defer(std::function<void()> task) override { post(std::move(task)); }

  std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) override;

  // Whether what set_alarm() asked for is due; then it is no longer set.
  bool take_alarm();

  // At the end of a step: runs what was posted, and the timers that are due.  If a step ends
  // without it, the alarm rings at once.
  void run();

 private:
  class StepAlarm;

  // When, and in which order they were set.
  using Turn = std::pair<Instant, std::uint64_t>;

  void arm();

  Clock& clock_;
  Instant alarm_ = Instant::never();
  std::deque<std::function<void()>> tasks_;
  std::map<Turn, StepAlarm*> timers_;
  std::uint64_t turns_ = 0;
};

}  // namespace holdfast::sim
