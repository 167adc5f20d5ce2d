#pragma once

// Random walks through the model checker's state space that run the nodes' code at every step,
// without caching local states.  This is faster than hashing the states when they hardly ever
// repeat.

#include <functional>
#include <string>
#include <vector>

#include "sim/explore/system.h"
#include "sim/explore/walk.h"

namespace holdfast::explore {

struct LivePath {
  std::vector<SystemEvent> events;
  std::string violation;
};

// Each walk starts from the system that `begin` creates, and continues until no event is possible.
// The first walk with a violation is stored in `path`.  Requires: every walk is finite.
Walked walk_alive(const std::function<System()>& begin,
                  const WalkOptions& options,
                  const std::function<bool(const Walked&)>& go_on,
                  LivePath& path);

}  // namespace holdfast::explore
