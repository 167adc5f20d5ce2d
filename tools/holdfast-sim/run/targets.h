#pragma once

// Resolves the targets that the simulator can try to reach by its choice of seeds (guide.h).  A
// target is a coverage point: a named marker on a path of the code (protocol/model/points.h).  A
// source file stands for all coverage points in it.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/model/points.h"

namespace holdfast::tools {

using Targets = std::set<Point>;

// Returns the coverage points of a source file, or an empty set if it has none.  `path` is relative
// to the root of the source tree, or is any path that ends with such a path.  A header stands for
// its .cc file.  For some files, such as the Paxos acceptor's, the points that mark the file's
// paths are in the calling code.  For such a file, this function returns those points.
Targets points_of_file(std::string_view path);

// Resolves `name`, which is a coverage point or a source file.  A file's folder may be omitted:
// "recovery.cc" means "protocol/recovery/recovery.cc".  An error message says why `name` is not a
// target and what to use instead.
tl::expected<Targets, std::string> find_target(std::string_view name);

// Returns the other coverage points in the files that contain `point`, sorted by their distance
// from `point` in the source.
std::vector<Point> neighbours_of(Point point);

// Returns the names of the points, such as "kFillNop, kFillAdopts", or only their number if there
// are many.
std::string to_string(const Targets& targets);

}  // namespace holdfast::tools
