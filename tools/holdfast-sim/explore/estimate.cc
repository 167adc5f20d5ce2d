#include "tools/holdfast-sim/explore/estimate.h"

#include <cmath>
#include <numeric>

namespace holdfast::tools {
namespace {

// The total number of states is extrapolated from this many growth ratios, each between the numbers
// of states at two consecutive depths of the breadth-first search.
constexpr std::size_t kRatios = 6;
constexpr unsigned kMostLevels = 1000;
constexpr double kMostGrowth = 3;
constexpr double kFewest = 10'000;

}  // namespace

std::optional<std::uint64_t> states_expected(std::span<const std::uint64_t> levels) {
  if (levels.size() < kRatios + 2) return std::nullopt;
  const auto whole = levels.first(levels.size() - 1);
  const auto last = whole.last(kRatios + 1);
  const auto ratio = [&](std::size_t i) {
    return static_cast<double>(last[i + 1]) / static_cast<double>(last[i]);
  };
  // This loop fits a line to the logarithms of the ratios, by least squares.
  constexpr double kMiddle = (kRatios - 1) / 2.0;
  double slope = 0;
  double squares = 0;
  double level = 0;
  for (std::size_t i = 0; i < kRatios; ++i) {
    const double at = static_cast<double>(i) - kMiddle;
    slope += at * std::log(ratio(i));
    squares += at * at;
    level += std::log(ratio(i)) / kRatios;
  }
  slope /= squares;
  const auto met =
      static_cast<double>(std::accumulate(whole.begin(), whole.end(), std::uint64_t{0}));
  if (met < kFewest) return std::nullopt;
  double total = met;
  double size = static_cast<double>(whole.back());
  double growth = level + slope * kMiddle;
  for (unsigned i = 0; i < kMostLevels; ++i) {
    growth += slope;
    size *= std::exp(growth);
    if (size < 1) return static_cast<std::uint64_t>(total);
    total += size;
    if (total > kMostGrowth * met) return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace holdfast::tools
