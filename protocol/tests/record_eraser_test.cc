// Tests that a member deletes truncated records as fast as appends come.

#include <string>

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;

TEST(Freeing, SlowsAppendsThatOutrunIt) {
  Cluster cluster({.members = 1, .change = [](NodeOptions& options) {
                     options.free_bytes = 50;
                     options.erase_records_max = 1;
                   }});
  ASSERT_TRUE(cluster.elect(1).ok());
  for (int round = 0; round < 20; ++round) {
    test::Later<WriteResult> last;
    for (int i = 0; i < 32; ++i)
      last = cluster.start_append(1, std::string(100, 'x'));
    ASSERT_TRUE(cluster.truncate(1, cluster.wait(last).position).ok());
    EXPECT_LT(cluster.member(1).image.records.size(), 80u) << round;
  }
  EXPECT_TRUE(cluster.reached(Point::kFreeingBehind));
}

}  // namespace
}  // namespace holdfast
