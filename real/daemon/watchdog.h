#pragma once

// Notifies systemd that the event loop is running, as often as the unit's WatchdogSec requires.  If
// the member hangs, systemd aborts it and starts it again.  The abort leaves a file with the
// member's last events (real/record/flight_record.h).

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
