#pragma once

// The coverage of a run.

#include <array>
#include <cstddef>
#include <cstdint>

#include "protocol/model/points.h"

namespace holdfast::scenarios {

// How often each coverage point (a marker on a rare code path) was reached, indexed by Point.
using PointCounts = std::array<std::uint64_t, static_cast<std::size_t>(Point::kCount)>;

}  // namespace holdfast::scenarios
