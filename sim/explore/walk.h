#pragma once

// Random walks through a state space.  They reach states that are too deep for an exhaustive
// search.

#include <cstdint>
#include <functional>

#include "sim/explore/chooser.h"
#include "sim/explore/search.h"

namespace holdfast::explore {

struct Walked {
  std::uint64_t walks = 0;  // The number of completed walks.
  std::uint64_t steps = 0;
  std::uint64_t longest = 0;
  bool stopped = false;
};

// Runs up to options.walks walks, and stops at the first violation.  `take` runs one walk, stores
// its number of steps, and returns false on a violation.  `go_on` is called before each walk, and
// returning false stops the walks.
Walked walk_on(const WalkOptions& options,
               const std::function<bool(std::uint64_t key, Chooser&, std::uint64_t& steps)>& take,
               const std::function<bool(const Walked&)>& go_on);

// Each walk starts in an initial state and continues until no event is possible.  The first
// violation found is stored in `violation`.  Requires: every walk is finite, which holds if each
// kind of event can happen only a limited number of times.
Walked walk(StateSpace& space,
            const WalkOptions& options,
            const std::function<bool(const Walked&)>& go_on,
            Violation& violation);

}  // namespace holdfast::explore
