#pragma once

// The search behind linearizable(): for an order of one key's calls that explains their answers.

#include <cstdint>
#include <string>
#include <vector>

#include "tools/testing/definition/checks.h"

namespace holdfast::testing::internal {

// Writes and answered reads of one key, in the order in which they began.
using Calls = std::vector<const Call*>;

// What is known about the model; it only makes the search shorter.
enum class Shape : std::uint8_t { kUnknown, kRegister, kList };

struct Verdict {
  // There were too many orders to try; nothing else is set.
  bool gave_up = false;
  // The first answer that no order explains, together with the answers before it.  Null: none.
  const Call* unexplained = nullptr;
  // At most two outputs that it could have had instead, and whether there are no others.
  std::vector<std::string> possible = {};
  bool are_all = false;
};

Verdict linearize(const Calls& calls, const Model& model, Shape shape);

}  // namespace holdfast::testing::internal
