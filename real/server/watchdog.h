#pragma once

// Notifies systemd that the event loop is running, as often as the unit's WatchdogSec requires.  If
// the member hangs, systemd aborts it, which leaves a flight record of its last events, and starts
// it again.

#include "real/ports/event_loop.h"

namespace holdfast::real {

class Watchdog {
 public:
  // The watchdog does nothing unless systemd has enabled it for this process (WATCHDOG_USEC).
  // `loop` must outlive this object.
  explicit Watchdog(EventLoop& loop);

 private:
  void tell();

  EventLoop& loop_;
  Duration every_;
  Timer timer_;
};

}  // namespace holdfast::real
