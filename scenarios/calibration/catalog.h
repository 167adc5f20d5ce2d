#pragma once

// Calibration of the model checker: well-known models whose state counts others have published.
// Our search must reproduce those counts before its results for holdfast can be trusted.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/search.h"

namespace holdfast::scenarios {

// The counts for one model.  A count is nullopt if it was not published, or if it depends on how a
// particular checker counts.
struct Figures {
  std::optional<std::uint64_t> states;
  // The number of initial states plus all transitions, including those to already known states.
  std::optional<std::uint64_t> generated;
  // The depth of a breadth-first search: the number of states on a shortest path from an initial
  // state to the most distant state.
  std::optional<std::uint64_t> depth;
  // The number of classes of runs that differ only in the order of independent steps.
  std::optional<std::uint64_t> traces;
};

// The result of exploring one model.
struct Count {
  explore::Ending ending = explore::Ending::kExhausted;
  Figures figures;
  std::string violation;
};

struct Calibration {
  std::string name;
  std::string model;   // Describes the model and its parameters.
  std::string source;  // Says where the expected counts were published.
  Figures expected;
  std::function<Count(const explore::Limits&)> run;
};

// Returns all calibrations, smallest first, which is the best order in which to run them.
const std::vector<Calibration>& calibrations();

// Returns true if `found` matches every count that is set in `expected`.
bool agrees(const Figures& expected, const Figures& found);

}  // namespace holdfast::scenarios
