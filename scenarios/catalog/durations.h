#pragma once

// Short helper functions for writing durations in the simulator's scenarios.

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::scenarios {

constexpr Duration ms(std::int64_t n) {
  return Duration::milliseconds(n);
}

constexpr Duration us(std::int64_t n) {
  return Duration::microseconds(n);
}

}  // namespace holdfast::scenarios
