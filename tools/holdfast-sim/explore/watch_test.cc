#include "tools/holdfast-sim/explore/watch.h"

#include <chrono>
#include <thread>

#include <gtest/gtest.h>

namespace holdfast::tools {
namespace {

TEST(ExploreWatch, OnlyWorkUsesUpProcessorTime) {
  ExploreWatch watch("search", {.processor_ns = 100'000'000});
  std::this_thread::sleep_for(std::chrono::milliseconds(150));
  EXPECT_TRUE(watch.go_on({}));
  while (watch.go_on({})) {
  }
  EXPECT_EQ(watch.stopped_by(), "the time is up");
}

}  // namespace
}  // namespace holdfast::tools
