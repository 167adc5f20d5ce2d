#pragma once

// Deducts client operations from the model checker's budget of events.

#include <cstdint>

#include "sim/explore/bounds.h"

namespace holdfast::explore {

// A budget value that means no limit.  Such operations are not deducted, and all have serial number
// 0.
constexpr std::uint8_t kUnlimited = 255;

// Deducts one operation of this kind from `left`, and returns its serial number.  Requires: at
// least one is left.
constexpr std::uint8_t spend(const Budget& whole, Budget& left, std::uint8_t kind) {
  if (left.operations[kind] == kUnlimited) return 0;
  return static_cast<std::uint8_t>(whole.operations[kind] - left.operations[kind]--);
}

}  // namespace holdfast::explore
