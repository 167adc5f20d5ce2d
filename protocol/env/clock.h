#pragma once

#include "protocol/env/time.h"

namespace holdfast {

// The interface through which a node reads the time and sets its single alarm.
//
// The clock never goes backwards.  It may differ from every other clock, drift, jump forward, and
// keep running while the node is paused.  No guarantee of the protocol may depend on the clock:
// time only decides when to retry or give up.
//
// One alarm is enough because the fiber scheduler keeps all timers of the node in a queue and sets
// the alarm for the earliest one (docs/internals/adr/0003).
class Clock {
 public:
  virtual ~Clock() = default;

  // Returns the current time.  The time does not change within a step (one call into the node, see
  // process.h), so the result of a step depends only on the event that woke the node.
  virtual Instant now() const = 0;

  // Requests one call of Process::on_alarm once now() >= `at`, and replaces any alarm set before.
  // Instant::never() cancels the alarm.  An alarm may fire late, but never early.  If `at` is in
  // the past, the alarm fires in a separate step, never inside this call.
  virtual void set_alarm(Instant at) = 0;
};

}  // namespace holdfast
