#pragma once

// Where seeds can be steered: to points, and to files by the points that lie in them.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/model/points.h"

namespace holdfast::tools {

using Targets = std::set<Point>;

// The points of a file, given by its path from the root of the sources or any path that ends so.  A
// header has those of its source.  Rules that take no point themselves, as the acceptor's, have
// those that their callers take for them.  Empty: it has none.
Targets points_of_file(std::string_view path);

// `name` is a point, or a file; "recovery.cc" is short for "protocol/recovery/recovery.cc".  An
// error says why it is no target and what to use.
tl::expected<Targets, std::string> find_target(std::string_view name);

// The other points of the files that take `point`, the nearest in the text first.
std::vector<Point> neighbours_of(Point point);

// "kFillNop, kFillAdopts"; of many, their number.
std::string to_string(const Targets& targets);

}  // namespace holdfast::tools
