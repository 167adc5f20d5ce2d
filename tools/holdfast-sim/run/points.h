#pragma once

// The gate of the sometimes-points (protocol/model/points.h): tests that never take a path do not
// test it.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/points.h"

#include "scenarios/catalog/catalog.h"
#include "tools/holdfast-sim/run/summary.h"
#include "tools/holdfast-sim/run/targets.h"

namespace holdfast::tools {

// The points not tagged rare that nobody reached, a line each; empty: none.
std::string missed_points(const Counts& points);

// The same of those that a soak of the scenario must reach, the rare ones too.  The swarm: every
// point but those that another scenario is there for.  A user's simulation: none.
std::string missed_points(const Counts& points, const scenarios::Scenario& scenario);

// The same as targets.
Targets points_to_reach(const Counts& points, const scenarios::Scenario& scenario);

// From so many seeds of it on they are expected.
std::uint64_t seeds_to_reach(const scenarios::Scenario& scenario);

struct Unreached {
  const PointInfo* point = nullptr;
  // It lies in code that a failure of the account involves.
  bool related = false;
};

// A bug often closes a path.  So the related points come first: common ones before rare ones, and
// each by how closely its code bears on the broken property.  One seed leaves out most paths, and
// has none listed.
std::vector<Unreached> unreached_points(const Summary& account);

// The related ones that are not rare, a line each.
std::vector<std::string> suspect_points(const Summary& account);

}  // namespace holdfast::tools
