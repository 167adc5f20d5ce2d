#include "protocol/members/lost_entries.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

// The entries "1" to "6" are at the positions 1 to 6, and machine 4 is a listener.
class LostEntriesTest : public ::testing::Test {
 protected:
  static constexpr std::uint8_t kListener = 4;

  static test::ClusterOptions options() {
    test::ClusterOptions options;
    options.newcomers = 1;
    return options;
  }

  void SetUp() override {
    cluster_.node(1).log().take_time_from([] { return std::uint64_t{1000}; });
    ASSERT_TRUE(cluster_.elect(1).ok());
    for (int i = 1; i <= 6; ++i)
      ASSERT_TRUE(cluster_.append(1, std::to_string(i)).ok());
    cluster_.run_for(Duration::seconds(5));
    cluster_.crash(3);
  }

  // Members 1 and 2 start again as after a repair that has cost them position `p`.
  void lose(Position p) {
    for (const std::uint8_t id : {1, 2}) {
      cluster_.crash(id);
      test::ToyImage& disk = cluster_.member(id).image;
      for (auto& [position, record] : disk.records)
        record.learned = true;
      disk.records.erase(p);
      disk.metadata->lost.add(p);
      cluster_.boot(id);
      cluster_.node(id).lost_entries().allow_passing();
    }
    cluster_.run_for(Duration::milliseconds(5));
    ASSERT_TRUE(has_lost());
  }

  ReadResult<Log::Reader::Page> read_past_lost(Position from) {
    return cluster_.wait(cluster_.spawn(1, [from](Node& node) {
      return node.log().reader().past_lost().read_page(from, {6}, SIZE_MAX);
    }));
  }

  bool has_lost() { return !cluster_.image(1).lost().empty() || !cluster_.image(2).lost().empty(); }

  test::Cluster cluster_{options()};
};

TEST_F(LostEntriesTest, AListenerSuppliesThem) {
  lose({3});
  ASSERT_TRUE(cluster_.run_until([&] { return !has_lost(); }));
  EXPECT_THAT(cluster_.texts(2, 3, 3), ::testing::ElementsAre("3"));
  EXPECT_TRUE(cluster_.reached(Point::kLostFromListener));
}

TEST_F(LostEntriesTest, AListenerOfAnotherLogSuppliesNothing) {
  cluster_.crash(kListener);
  for (const std::uint64_t p : {3, 4})
    cluster_.member(kListener).image.records.at({p}).value = Value::append(test::text("other"), {});
  cluster_.boot(kListener);
  lose({3});
  cluster_.run_for(Duration::seconds(60));
  EXPECT_TRUE(cluster_.image(1).missing({3}) && cluster_.image(2).missing({3}));
}

TEST_F(LostEntriesTest, WithoutACopyOnlyTheReadsThatNeedItStop) {
  cluster_.crash(kListener);
  lose({3});
  ASSERT_TRUE(cluster_.elect(1).ok());
  EXPECT_TRUE(cluster_.append(1, "7").ok());
  EXPECT_EQ(read_past_lost({1}).value().last, Position{2});
  EXPECT_EQ(read_past_lost({3}).error().kind, ReadError::Kind::kMissing);
  EXPECT_EQ(read_past_lost({4}).value().entries.size(), 3u);
  const auto barrier = [](Node& node) { return node.log().reader().barrier(Duration::seconds(5)); };
  EXPECT_FALSE(cluster_.wait(cluster_.spawn(1, barrier))) << "a plain reader needs every entry";

  ASSERT_TRUE(cluster_.truncate(1, {4}).ok());
  EXPECT_TRUE(cluster_.run_until([&] { return !has_lost(); }));
}

TEST_F(LostEntriesTest, TheyAreStillFetchedAfterTheyWerePassedOver) {
  cluster_.crash(kListener);
  lose({3});
  ASSERT_TRUE(cluster_.elect(1).ok());
  cluster_.boot(3);
  ASSERT_TRUE(cluster_.run_until([&] { return !has_lost(); }));
  EXPECT_THAT(cluster_.texts(1, 3, 3), ::testing::ElementsAre("3"));
}

// The time and the sum of bytes of the next entry would follow from it.
TEST_F(LostEntriesTest, TheNewestEntryIsNotPassedOver) {
  cluster_.crash(kListener);
  lose({6});
  EXPECT_FALSE(cluster_.elect(1).ok());
}

TEST_F(LostEntriesTest, AMemberWithAStateMachinePassesOverNothing) {
  cluster_.crash(kListener);
  lose({3});
  cluster_.node(1).lost_entries().forbid_passing();
  EXPECT_FALSE(cluster_.elect(1).ok());
}

}  // namespace
}  // namespace holdfast
