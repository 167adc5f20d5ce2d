#pragma once

// The real clocks of the machine.

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::real {

// Returns the time on the monotonic clock, which never goes back, and stops while the machine is
// suspended.
Instant monotonic_now();

// The machine's wall clock, in milliseconds since 1970.  It may jump in either direction.
std::uint64_t wall_clock_ms();

}  // namespace holdfast::real
