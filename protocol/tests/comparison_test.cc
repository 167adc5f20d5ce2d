// Tests that the comparison of logs notices a disk that was replaced by an older copy of itself.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using testing::HasSubstr;

test::ClusterOptions comparing() {
  return {.empty = {}, .change = [](NodeOptions& o) { o.comparisons = Comparisons::kOn; }};
}

// Members 1 and 2 choose three entries, which member 2 loses when its disk is replaced by an older
// copy.  While member 1 is down, members 2 and 3 choose other entries at the same positions.
class OldCopy : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster.elect(1).ok());
    ASSERT_TRUE(cluster.append(1, "old").ok());
    cluster.run_for(Duration::seconds(2));
    const test::ToyImage copy = cluster.member(2).image;
    cluster.crash(3);
    for (const char* text : {"new1", "new2", "new3"})
      ASSERT_TRUE(cluster.append(1, text).ok());
    cluster.run_for(Duration::seconds(2));
    cluster.crash(1);
    cluster.crash(2);
    cluster.member(2).image = copy;
    cluster.boot(2);
    cluster.boot(3);
    cluster.run_for(Duration::seconds(1));
  }

  void write_others(int entries) {
    ASSERT_TRUE(cluster.elect(3).ok());
    for (int i = 0; i < entries; ++i)
      ASSERT_TRUE(cluster.append(3, "other").ok());
    cluster.run_for(Duration::seconds(2));
  }

  void expect_conflict(std::uint8_t id) {
    EXPECT_TRUE(cluster.run_until([&] { return cluster.member(id).stopped.has_value(); }));
    ASSERT_TRUE(cluster.member(id).stopped.has_value());
    EXPECT_EQ(cluster.member(id).stopped->kind, StoreError::Kind::kConflict);
    EXPECT_THAT(cluster.member(id).stopped->text, HasSubstr("older copy"));
  }

  Cluster cluster{comparing()};
};

TEST_F(OldCopy, IsNoticedByTheMemberThatKnowsBetterWhenItIsBack) {
  write_others(1);
  cluster.boot(1);
  expect_conflict(1);
  EXPECT_FALSE(cluster.member(3).stopped);
  EXPECT_TRUE(cluster.append(3, "goes on").ok());
}

TEST_F(OldCopy, IsNoticedWhereTheOthersWentFurther) {
  write_others(30);
  cluster.boot(1);
  expect_conflict(1);
}

TEST_F(OldCopy, TheQuorumGoesOnAlsoWhenTheOtherOneIsElected) {
  write_others(1);
  cluster.boot(1);
  cluster.run_for(Duration::milliseconds(10));
  cluster.start_elect(1);
  expect_conflict(1);
  cluster.run_for(Duration::seconds(20));
  EXPECT_FALSE(cluster.member(2).stopped);
  EXPECT_FALSE(cluster.member(3).stopped);
}

TEST_F(OldCopy, OfTwoThatDifferNobodyKnowsWhoIsRight) {
  write_others(1);
  cluster.crash(2);
  cluster.boot(1);
  expect_conflict(1);
}

// A member that lags, or a log that was truncated, must not count as a diverged log.
TEST(Comparison, FindsNothingWhereNothingIsWrong) {
  Cluster cluster(comparing());
  for (std::uint8_t round = 0; round < 6; ++round) {
    const auto id = static_cast<std::uint8_t>(round % 3 + 1);
    const std::uint8_t away = id % 3 + 1;
    cluster.crash(away);
    ASSERT_TRUE(cluster.elect(id).ok());
    for (int i = 0; i < 10; ++i)
      ASSERT_TRUE(cluster.append(id, std::to_string(i)).ok());
    if (round % 2 == 1) {
      ASSERT_TRUE(cluster.truncate(id, *cluster.image(id).end()).ok());
    }
    cluster.boot(away);
    cluster.run_for(Duration::seconds(5));
  }
  for (std::uint8_t id = 1; id <= 3; ++id)
    EXPECT_FALSE(cluster.member(id).stopped) << cluster.member(id).stopped->text;
}

}  // namespace
}  // namespace holdfast
