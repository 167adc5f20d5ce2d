#include "tools/holdfast-sim/explore/estimate.h"

#include <cmath>
#include <numeric>
#include <vector>

#include <gtest/gtest.h>

namespace holdfast::tools {
namespace {

// Returns the sizes of `levels` levels of a search, which follow a bell curve.
std::vector<std::uint64_t> bell(std::size_t levels, double width, double height) {
  std::vector<std::uint64_t> sizes;
  for (std::size_t i = 0; i < levels; ++i) {
    const double at = static_cast<double>(i) - static_cast<double>(levels - 1) / 2;
    sizes.push_back(
        static_cast<std::uint64_t>(1 + height * std::exp(-at * at / (2 * width * width))));
  }
  return sizes;
}

TEST(StatesExpected, GoesOnAsABell) {
  const std::vector<std::uint64_t> sizes = bell(41, 6, 1e6);
  const auto all = std::accumulate(sizes.begin(), sizes.end(), 0.0);
  for (std::size_t seen = 0; seen <= sizes.size(); ++seen) {
    const auto expected = states_expected({sizes.data(), seen});
    if (!expected) {
      EXPECT_LT(seen, sizes.size() / 2 + 2);
      continue;
    }
    EXPECT_GT(static_cast<double>(*expected), all * 0.5) << seen;
    EXPECT_LT(static_cast<double>(*expected), all * 2) << seen;
  }
}

TEST(StatesExpected, SaysNothingOfWhatGrowsWithoutEnd) {
  std::vector<std::uint64_t> sizes;
  for (std::uint64_t size = 1; sizes.size() < 30; size *= 2)
    sizes.push_back(size);
  EXPECT_EQ(states_expected(sizes), std::nullopt);
}

TEST(StatesExpected, WantsSomeLevels) {
  EXPECT_EQ(states_expected({}), std::nullopt);
  EXPECT_EQ(states_expected(std::vector<std::uint64_t>{1, 4, 9, 12}), std::nullopt);
}

}  // namespace
}  // namespace holdfast::tools
