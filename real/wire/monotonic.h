#pragma once

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::real {

// The machine's monotonic clock: never goes back, stands still while the machine sleeps.
Instant monotonic_now();

// The machine's wall clock, in milliseconds since 1970.  It may jump in either direction.
std::uint64_t wall_clock_ms();

}  // namespace holdfast::real
