#pragma once

// The messages that a service sends to systemd (man sd_notify).  The protocol is one datagram, so
// holdfast needs no libsystemd for it.

#include <optional>
#include <string_view>

#include "protocol/env/time.h"

namespace holdfast::real {

// Sends a message such as "READY=1".  Does nothing if systemd did not start this process.
void notify_systemd(std::string_view message);

// Returns the period within which systemd expects each "WATCHDOG=1" message from this process, or
// nothing if systemd's watchdog is not enabled.
std::optional<Duration> systemd_watchdog_period();

}  // namespace holdfast::real
