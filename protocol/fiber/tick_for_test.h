#pragma once

// The step of time in the tests of fibers.

#include "protocol/env/time.h"

namespace holdfast {

inline constexpr Duration kTick = Duration::milliseconds(1);

}  // namespace holdfast
