#pragma once

// Pauses between retries, using the real clock and the operating system's random numbers.

#include "protocol/env/time.h"

#include "protocol/client/route.h"

#include "real/client/client.h"

namespace holdfast::real {

// Returns a random pause between half of `at_most` and all of it.
Duration drawn_pause(Duration at_most);

void sleep_until(Instant then);

}  // namespace holdfast::real
