#pragma once

// Deducts client operations from the model checker's budget, which says how many events of each
// kind may still happen in a run.

#include <cstdint>

#include "sim/explore/bounds.h"

namespace holdfast::explore {

// A budget value that means no limit.  Operations of a kind with this budget are not deducted, and
// spend() returns 0 for them.
constexpr std::uint8_t kUnlimited = 255;

// Deducts one operation of this kind from `left`, and returns its serial number: how many
// operations of this kind were deducted before.  `whole` is the initial budget.  Requires: at least
// one such operation is left.
constexpr std::uint8_t spend(const Budget& whole, Budget& left, std::uint8_t kind) {
  if (left.operations[kind] == kUnlimited) return 0;
  return static_cast<std::uint8_t>(whole.operations[kind] - left.operations[kind]--);
}

}  // namespace holdfast::explore
