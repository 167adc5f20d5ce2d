#pragma once

// The algorithm behind linearizable() in checks.h.  It searches for a sequential order of one key's
// calls in which the model (the sequential specification of a key) gives the outputs that the calls
// really had.

#include <cstdint>
#include <string>
#include <vector>

#include "scenarios/subjects/definition/checks.h"

namespace holdfast::testing::internal {

// The writes and the successful reads of one key, sorted by their start times.
using Calls = std::vector<const Call*>;

// Says whether the model of a key's behaviour is register_model, list_model (both in checks.h) or
// neither.  This only speeds up the search.
enum class Shape : std::uint8_t { kUnknown, kRegister, kList };

struct Verdict {
  // True if there were too many orders to try.  The other fields are then not set.
  bool gave_up = false;
  // The first call whose output, together with the earlier outputs, fits no order.  Null if the
  // calls are linearizable.
  const Call* unexplained = nullptr;
  // Up to two outputs that the `unexplained` call could have had instead.  `are_all` is true if no
  // other output was possible.
  std::vector<std::string> possible = {};
  bool are_all = false;
};

Verdict linearize(const Calls& calls, const Model& model, Shape shape);

}  // namespace holdfast::testing::internal
