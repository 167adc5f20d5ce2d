// Tests members whose disks are nearly full, or do not answer.

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::after;
using test::Cluster;
using test::ClusterOptions;

constexpr Duration kElectionTimeout = Duration::milliseconds(500);

ClusterOptions with_elector(std::size_t unwritten_bytes_max = 64 << 20, std::size_t window = 8) {
  return {.window = window, .empty = {}, .change = [=](NodeOptions& options) {
            options.elections = Elections::kByElector;
            options.heartbeat_interval = kElectionTimeout / 10;
            options.election_timeout = kElectionTimeout;
            options.unwritten_bytes_max = unwritten_bytes_max;
          }};
}

// Returns the id of the coordinator among three members, or 0 if there is none or more than one.
std::uint8_t sole_coordinator(Cluster& cluster) {
  std::uint8_t found = 0;
  for (std::uint8_t id = 1; id <= 3; ++id) {
    if (!cluster.up(id) || !cluster.node(id).coordinating()) continue;
    if (found != 0) return 0;
    found = id;
  }
  return found;
}

std::uint8_t await_coordinator(Cluster& cluster) {
  EXPECT_TRUE(cluster.run_until([&] { return sole_coordinator(cluster) != 0; }));
  cluster.run_for(kElectionTimeout);
  return sole_coordinator(cluster);
}

WriteResult append(Cluster& cluster, std::size_t bytes = 1) {
  return cluster.wait(cluster.spawn(sole_coordinator(cluster), [bytes](Node& node) {
    return node.log().current_writer().append(test::text(std::string(bytes, 'x')), {});
  }));
}

TEST(PoorDisk, ACoordinatorShortOfSpaceHandsOverToAMemberThatHasSome) {
  Cluster cluster(with_elector());
  const std::uint8_t first = await_coordinator(cluster);
  const std::uint8_t second = after(first);
  cluster.node(second).set_unfit(true);
  cluster.run_for(kElectionTimeout);
  EXPECT_EQ(sole_coordinator(cluster), first) << "only the coordinator's own disk counts";
  cluster.node(first).set_unfit(true);
  EXPECT_TRUE(cluster.node(first).has_successor());
  cluster.run_for(kElectionTimeout);
  EXPECT_EQ(sole_coordinator(cluster), after(second));
  EXPECT_TRUE(append(cluster).ok());
}

TEST(PoorDisk, WhereAllAreShortOfSpaceTheCoordinatorStaysAndKnowsIt) {
  Cluster cluster(with_elector());
  const std::uint8_t first = await_coordinator(cluster);
  // The coordinator runs short last, so that it already knows that the others are short of space.
  for (const std::uint8_t id : {after(first), after(after(first)), first}) {
    cluster.node(id).set_unfit(true);
    cluster.run_for(kElectionTimeout);
  }
  cluster.run_for(kElectionTimeout * 20);
  EXPECT_EQ(sole_coordinator(cluster), first);
  EXPECT_FALSE(cluster.node(first).has_successor());
  // The coordinator still takes writes, because a truncation must be able to make room.
  EXPECT_TRUE(append(cluster).ok());
  cluster.node(after(first)).set_unfit(false);
  cluster.run_for(kElectionTimeout);
  EXPECT_EQ(sole_coordinator(cluster), after(first));
}

TEST(PoorDisk, OthersWhoseDisksLagForAMomentAreStillSuccessors) {
  Cluster cluster(with_elector());
  const std::uint8_t first = await_coordinator(cluster);
  cluster.run_for(kElectionTimeout * 2);
  cluster.hold_disk(after(first));
  cluster.hold_disk(after(after(first)));
  cluster.spawn(first, [](Node& node) {
    return node.log().current_writer().append(std::make_shared<const std::string>("x"));
  });
  cluster.run_for(cluster.node(first).options().heartbeat_interval * 4);
  cluster.node(first).set_unfit(true);
  EXPECT_TRUE(cluster.node(first).has_successor());
  cluster.free_disk(after(first));
  cluster.run_for(kElectionTimeout);
  EXPECT_EQ(sole_coordinator(cluster), after(first));
}

TEST(PoorDisk, AMemberShortOfSpaceRunsBehindTheOthers) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ClusterOptions options = with_elector();
    options.seed = seed;
    Cluster cluster(std::move(options));
    const std::uint8_t first = await_coordinator(cluster);
    cluster.node(after(first)).set_unfit(true);
    cluster.run_for(kElectionTimeout);
    cluster.crash(first);
    EXPECT_TRUE(cluster.run_until([&] { return sole_coordinator(cluster) != 0; }));
    EXPECT_EQ(sole_coordinator(cluster), after(after(first))) << seed;
  }
}

TEST(PoorDisk, AMemberShortOfSpaceThatIsToldToTakeOverPassesItOn) {
  Cluster cluster(with_elector());
  const std::uint8_t first = await_coordinator(cluster);
  const std::uint8_t low = after(first);
  cluster.node(low).set_unfit(true);
  cluster.run_for(kElectionTimeout);
  EXPECT_TRUE(cluster.wait(
      cluster.spawn(first, [low](Node& node) { return node.hand_over(NodeId{low}); })));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(low).coordinating(); }));
  EXPECT_TRUE(cluster.node(low).has_successor()) << "nobody had the time to say that it is there";
  cluster.run_for(kElectionTimeout);
  const std::uint8_t now = sole_coordinator(cluster);
  EXPECT_NE(now, 0);
  EXPECT_NE(now, low);
}

TEST(PoorDisk, ACoordinatorWhoseDiskDoesNotAnswerHandsOver) {
  Cluster cluster(with_elector());
  const std::uint8_t first = await_coordinator(cluster);
  ASSERT_TRUE(append(cluster).ok());
  cluster.hold_disk(first);
  // The append succeeds, because the other two members are a quorum.
  EXPECT_TRUE(append(cluster).ok());
  EXPECT_TRUE(cluster.run_until(
      [&] { return sole_coordinator(cluster) != first && sole_coordinator(cluster) != 0; },
      kElectionTimeout * 4));
  EXPECT_TRUE(append(cluster).ok());
  cluster.run_for(kElectionTimeout * 20);
  EXPECT_NE(sole_coordinator(cluster), first);
}

// Returns the size of the entries that member `id` keeps in memory.
std::size_t held_by(Cluster& cluster, std::uint8_t id) {
  std::size_t bytes = 0;
  for (const Action& action : cluster.image(id).in_memory(Position{}, Position{10'000}))
    bytes += action.value ? action.value->size() : 0;
  return bytes;
}

TEST(PoorDisk, WhatWaitsForADiskThatDoesNotAnswerIsBounded) {
  constexpr std::size_t kEntry = 1000;
  constexpr std::size_t kMax = 20 * kEntry;
  Cluster cluster(with_elector(kMax));
  const std::uint8_t first = await_coordinator(cluster);
  const std::uint8_t stalled = after(first);
  cluster.hold_disk(stalled);
  std::size_t most = 0;
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(append(cluster, kEntry).ok());
    most = std::max(most, held_by(cluster, stalled));
  }
  cluster.run_for(kElectionTimeout * 40);
  most = std::max(most, held_by(cluster, stalled));
  EXPECT_TRUE(cluster.reached(Point::kDiskBehind));
  // The memory limit kMax may be exceeded by up to four entries.  That allows for the batch being
  // written when the disk stalled, and for the message that crossed the limit.
  EXPECT_LE(most, kMax + 4 * kEntry);
  cluster.free_disk(stalled);
  const Position last = *cluster.image(first).end();
  EXPECT_TRUE(cluster.run_until([&] { return cluster.image(stalled).learned(last); }));
  EXPECT_FALSE(cluster.image(stalled).missing(Position{last.value - 100}));
}

// The coordinator's own disk is stalled, but the other two members are a quorum.  So only the
// memory limit stops it from taking more appends.
TEST(PoorDisk, ACoordinatorTakesNoMoreThanItCanKeep) {
  constexpr std::size_t kEntry = 1000;
  constexpr std::size_t kMax = 20 * kEntry;
  ClusterOptions options = with_elector(kMax);
  const auto change = options.change;
  options.change = [change](NodeOptions& node) {
    change(node);
    // Without automatic elections, the coordinator never hands its role to another member.
    node.elections = Elections::kByApplication;
  };
  Cluster cluster(std::move(options));
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.hold_disk(1);
  std::vector<test::Later<WriteResult>> appends;
  for (int i = 0; i < 200; ++i)
    appends.push_back(cluster.start_append(1, std::string(kEntry, 'x')));
  cluster.run_for(Duration::seconds(2));
  const auto done = [&] {
    return std::ranges::count_if(appends, [](const auto& one) { return one->has_value(); });
  };
  EXPECT_GE(done(), 8);
  EXPECT_LE(held_by(cluster, 1), kMax + 10 * kEntry);
  cluster.free_disk(1);
  EXPECT_TRUE(cluster.run_until([&] { return done() == 200; }));
  for (const auto& one : appends)
    EXPECT_TRUE((*one)->ok());
}

}  // namespace
}  // namespace holdfast
