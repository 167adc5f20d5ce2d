#pragma once

// Reports the coverage points (protocol/model/points.h) that no simulated run reached.  A coverage
// point marks a path in the code, which is tested only if some run takes it.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/points.h"

#include "scenarios/catalog/catalog.h"
#include "tools/holdfast-sim/run/summary.h"
#include "tools/holdfast-sim/run/targets.h"

namespace holdfast::tools {

// Lists the unreached points that are not tagged as rare, one per line.  Returns an empty string if
// all of them were reached.
std::string missed_points(const Counts& points);

// Lists the unreached points, including rare ones, that the long-running command `soak` must reach
// with this scenario (simulated setup).  Some points are assigned to a particular scenario, and the
// default scenario must reach all the others.  The simulation of a user's own code need not reach
// any point.
std::string missed_points(const Counts& points, const scenarios::Scenario& scenario);

// Returns the same points as the function above, as targets for the selection of seeds (guide.h).
Targets points_to_reach(const Counts& points, const scenarios::Scenario& scenario);

// Returns the number of seeds after which the scenario is expected to have reached all its points.
std::uint64_t seeds_to_reach(const scenarios::Scenario& scenario);

struct Unreached {
  const PointInfo* point = nullptr;
  // True if a run violated a property, and the point is in the code that is meant to ensure that
  // property.
  bool related = false;
};

// Returns the points that no run reached.  A bug often makes a path unreachable, so the points that
// are related to a failure (Unreached::related) come first.  Among those, common points come before
// rare ones.  Within each of these two groups, points in the code that matters most for the
// violated property come first.  Returns an empty list for a single seed, because one run misses
// most points anyway.
std::vector<Unreached> unreached_points(const Summary& totals);

// Returns one line for each unreached point that is related to a failure and is not rare.
std::vector<std::string> suspect_points(const Summary& totals);

}  // namespace holdfast::tools
