#include "protocol/follower.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using ::testing::ElementsAre;
using Kind = Follower::Kind;

constexpr Duration kPatience = Duration::seconds(3);

Follower::Batch next(Cluster& cluster, std::uint8_t id, Follower& follower) {
  return cluster.wait(cluster.spawn(id, [&](Node&) { return follower.next(kPatience); }));
}

// Returns the texts of all entries that the follower delivers until it has nothing new.
std::vector<std::string> drain(Cluster& cluster, std::uint8_t id, Follower& follower) {
  std::vector<std::string> texts;
  while (true) {
    const Follower::Batch batch = next(cluster, id, follower);
    EXPECT_NE(batch.kind, Kind::kTruncated);
    if (batch.kind != Kind::kEntries) return texts;
    EXPECT_LE(batch.entries.size(), Follower::kBatchPositions);
    EXPECT_EQ(batch.next, follower.position());
    for (const Entry& entry : batch.entries)
      texts.push_back(*entry.bytes);
  }
}

// Returns how often member 1 can call `turn` in one simulated second.  The count stops at a
// million, because simulated time does not pass if `turn` never waits.
template <typename Turn>
int turns_in_a_second(Cluster& cluster, Turn turn) {
  return cluster.wait(cluster.spawn(1, [&](Node& node) {
    const Instant end = node.scheduler().now() + Duration::seconds(1);
    int turns = 0;
    for (; node.scheduler().now() < end && turns < 1'000'000; ++turns)
      turn();
    return turns;
  }));
}

TEST(Follower, ReturnsEveryEntryInOrderInBoundedBatches) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::string> written;
  Position last;
  for (int i = 0; i < 150; ++i)
    last = cluster.append(1, written.emplace_back(std::to_string(i))).position;
  cluster.restart(2);
  Follower follower(cluster.node(2));
  EXPECT_EQ(drain(cluster, 2, follower), written);
  EXPECT_EQ(follower.position(), last.next());
  follower.seek(last);
  EXPECT_THAT(drain(cluster, 2, follower), ElementsAre("149"));
}

TEST(Follower, PassesOverTheGapOfARestoreButDoesNotBeginInIt) {
  Cluster cluster({.first = Position{1000}});
  ASSERT_TRUE(cluster.elect(1).ok());
  const Position slot = cluster.append(1, "restored").position;
  // From here on that entry has the position 7, as if a backup had ended with it.
  const auto add_gap = [&](MemberList& list) {
    list.gaps.add({{8}, slot});
    return std::string();
  };
  ASSERT_TRUE(cluster.wait(cluster.spawn(1, [&](Node& node) {
    return node.change_settings(add_gap, node.scheduler().now() + kPatience).ok();
  })));
  ASSERT_TRUE(cluster.append(1, "new").ok());
  Follower before(cluster.node(1), {7});
  EXPECT_EQ(next(cluster, 1, before).entries.at(0).position, Position{7});
  Follower exact(cluster.node(1), {8});
  EXPECT_THAT(drain(cluster, 1, exact), ElementsAre("new"));
  Follower lost(cluster.node(1), {9});
  const Follower::Batch batch = next(cluster, 1, lost);
  EXPECT_EQ(batch.kind, Kind::kTruncated);
  EXPECT_EQ(batch.next, slot.next());
  lost.seek(batch.next);
  EXPECT_THAT(drain(cluster, 1, lost), ElementsAre("new"));
  EXPECT_EQ(cluster.truncate(1, {9}).failure, Failure::kBadTruncate);
}

TEST(Follower, LargeEntriesComeInSmallBatches) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  const std::string half(cluster.node(1).options().entry_bytes_max / 2, 'x');
  for (int i = 0; i < 5; ++i)
    ASSERT_TRUE(cluster.append(1, half).ok());
  // Member 1 has the entries in memory.  After its restart, member 2 reads them from its disk.
  cluster.restart(2);
  for (const std::uint8_t id : {std::uint8_t{1}, std::uint8_t{2}}) {
    cluster.run_for(kPatience);
    Follower follower(cluster.node(id));
    std::vector<std::size_t> sizes(4);
    for (std::size_t& size : sizes)
      size = next(cluster, id, follower).entries.size();
    EXPECT_THAT(sizes, ElementsAre(2, 2, 1, 0));
  }
}

TEST(Follower, WaitsInSilenceAndWakesWithTheEntry) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.crash(3);
  Follower follower(cluster.node(1));
  EXPECT_THAT(drain(cluster, 1, follower), ElementsAre());
  int fetches = 0;
  cluster.rule = [&](const test::SentMessage& mail) {
    fetches += mail.as<FetchRequest>() != nullptr;
    return test::Fate::kDeliver;
  };
  const auto batch = cluster.spawn(1, [&](Node&) { return follower.next(); });
  cluster.run_for(Duration::seconds(20));
  EXPECT_FALSE(batch->has_value());
  EXPECT_EQ(fetches, 0);
  ASSERT_TRUE(cluster.append(1, "a").ok());
  cluster.run_for(Duration::milliseconds(3));
  ASSERT_TRUE(batch->has_value());
  EXPECT_EQ((*batch)->entries.size(), 1u);
}

TEST(Follower, SkipsTruncatedEntriesOnlyWhenToldTo) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.append(1, "a");
  const Position b = cluster.append(1, "b").position;
  const Position truncation = cluster.truncate(1, b).position;
  cluster.wipe(2);
  Follower follower(cluster.node(2));
  cluster.run_for(Duration::seconds(10));
  for (int i = 0; i < 2; ++i) {
    const Follower::Batch batch = next(cluster, 2, follower);
    EXPECT_EQ(batch.kind, Kind::kTruncated);
    EXPECT_EQ(batch.next, b);
    EXPECT_EQ(batch.truncated_at, truncation);
    EXPECT_EQ(follower.position(), Position{});
  }
  follower.seek(b);
  EXPECT_THAT(drain(cluster, 2, follower), ElementsAre("b"));
  EXPECT_EQ(follower.position(), truncation.next());
}

TEST(Follower, NoLoopAroundItSpins) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.append(1, "a");
  const Position b = cluster.append(1, "b").position;
  ASSERT_TRUE(cluster.truncate(1, b).ok());
  cluster.run_for(Duration::seconds(1));
  Follower follower(cluster.node(1));
  const auto ignores_truncation = [&] { follower.next(); };
  const auto starts_over = [&] {
    follower.seek({});
    follower.seek(follower.next().next);
  };
  const auto reads_again = [&] {
    follower.seek(b);
    follower.next();
  };
  const auto has_no_patience = [&] { follower.next(Duration()); };
  EXPECT_LT(turns_in_a_second(cluster, ignores_truncation), 20);
  EXPECT_LT(turns_in_a_second(cluster, starts_over), 1010);
  EXPECT_LT(turns_in_a_second(cluster, reads_again), 1010);
  EXPECT_LT(turns_in_a_second(cluster, has_no_patience), 1010);
}

TEST(Follower, WaitsOnAMemberThatCannotRecover) {
  Cluster cluster({.empty = {1, 2}});
  Follower follower(cluster.node(1));
  const auto turn = [&] { EXPECT_EQ(follower.next(Duration()).kind, Kind::kNothingYet); };
  EXPECT_LT(turns_in_a_second(cluster, turn), 1010);
}

}  // namespace
}  // namespace holdfast
