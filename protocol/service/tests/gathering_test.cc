#include "protocol/service/gathering.h"

#include <gtest/gtest.h>

namespace holdfast::protocol_service {
namespace {

TEST(Gathering, WhoIsAloneWaitsForNobody) {
  Gathering gathering;
  for (int i = 0; i < 5; ++i) {
    gathering.note(1);
    EXPECT_TRUE(gathering.is_enough(1));
    gathering.begin();
  }
}

TEST(Gathering, WaitsUntilMostAreBack) {
  Gathering gathering;
  gathering.note(64);
  gathering.begin();
  gathering.note(1);
  EXPECT_FALSE(gathering.is_enough(1));
  EXPECT_FALSE(gathering.is_enough(44));
  EXPECT_TRUE(gathering.is_enough(45));
}

TEST(Gathering, DoesNotWaitForCrowds) {
  Gathering gathering;
  gathering.note(10'000);
  EXPECT_TRUE(gathering.is_enough(Gathering::kEnough));
}

TEST(Gathering, ForgetsThoseThatStayAway) {
  Gathering gathering;
  gathering.note(64);
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(gathering.is_enough(1));
    gathering.begin();
    gathering.note(1);
  }
  EXPECT_TRUE(gathering.is_enough(1));
}

TEST(Gathering, WaitsLongerForMore) {
  Gathering gathering;
  gathering.note(4);
  const Duration for_few = gathering.patience();
  gathering.note(20);
  EXPECT_GT(gathering.patience(), for_few);
  gathering.note(10'000);
  EXPECT_EQ(gathering.patience(), Gathering::kPatienceMax);
}

}  // namespace
}  // namespace holdfast::protocol_service
