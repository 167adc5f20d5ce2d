#pragma once

// Short names for the many durations in the plans of scenarios.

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
