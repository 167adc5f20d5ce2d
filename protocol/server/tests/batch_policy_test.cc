#include "protocol/server/batch_policy.h"

#include <gtest/gtest.h>

namespace holdfast::protocol_server {
namespace {

TEST(BatchPolicy, WhoIsAloneWaitsForNobody) {
  BatchPolicy gathering;
  for (int i = 0; i < 5; ++i) {
    gathering.note(1);
    EXPECT_TRUE(gathering.is_enough(1));
    gathering.begin();
  }
}

TEST(BatchPolicy, WaitsUntilMostAreBack) {
  BatchPolicy gathering;
  gathering.note(64);
  gathering.begin();
  gathering.note(1);
  EXPECT_FALSE(gathering.is_enough(1));
  EXPECT_FALSE(gathering.is_enough(44));
  EXPECT_TRUE(gathering.is_enough(45));
}

TEST(BatchPolicy, DoesNotWaitForCrowds) {
  BatchPolicy gathering;
  gathering.note(10'000);
  EXPECT_TRUE(gathering.is_enough(BatchPolicy::kEnough));
}

TEST(BatchPolicy, ForgetsThoseThatStayAway) {
  BatchPolicy gathering;
  gathering.note(64);
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(gathering.is_enough(1));
    gathering.begin();
    gathering.note(1);
  }
  EXPECT_TRUE(gathering.is_enough(1));
}

TEST(BatchPolicy, WaitsLongerForMore) {
  BatchPolicy gathering;
  gathering.note(4);
  const Duration for_few = gathering.wait_max();
  gathering.note(20);
  EXPECT_GT(gathering.wait_max(), for_few);
  gathering.note(10'000);
  EXPECT_EQ(gathering.wait_max(), BatchPolicy::kWaitMax);
}

}  // namespace
}  // namespace holdfast::protocol_server
