#pragma once

// The unit of time that the tests of fibers use.

#include "protocol/env/time.h"

namespace holdfast {

inline constexpr Duration kTick = Duration::milliseconds(1);

}  // namespace holdfast
