#pragma once

// Short names for nodes and durations in the tests of the simulated world.

#include <cstdint>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

namespace holdfast::sim {

inline constexpr NodeId kOne{1};
inline constexpr NodeId kTwo{2};
inline constexpr NodeId kThree{3};

constexpr Duration ms(std::int64_t n) {
  return Duration::milliseconds(n);
}

}  // namespace holdfast::sim
