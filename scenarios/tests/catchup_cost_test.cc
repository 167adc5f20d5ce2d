// Measures the simulated time in which a member learns the entries that it has missed, and compares
// it with the method of the Apache Mesos log (the switch D8: one Paxos round per position, one
// after the other).  The test prints both times.  The comparison favours Mesos: the real Mesos also
// syncs a promise and a learned record per position, and our imitation waits for no sync here.

#include <cstdint>
#include <iostream>

#include <gtest/gtest.h>

#include "scenarios/cluster/cluster.h"
#include "scenarios/tests/cost_for_test.h"

namespace holdfast::scenarios {
namespace {

constexpr std::uint64_t kPositions = 100'000;
constexpr std::size_t kSmallEntryBytes = 32;
constexpr NodeId kSleeper{3};

// Returns options for three members that fetch missed entries with the production defaults
// (protocol/replica/options.h).  If `compat_d8` is not 0, they use the method of Mesos instead.
ClusterOptions catchup_members(std::int64_t compat_d8) {
  const NodeOptions usual;
  ClusterOptions options = usual_members();
  options.window = 512;
  options.rounds_per_reservation = usual.rounds_per_reservation;
  // The election deadline also limits how long a reader waits for its catch-up, so it is set long
  // enough for the slowest measurement.
  options.election_deadline = Duration::seconds(3600);
  options.mesos_compat.d8 = compat_d8 != 0;
  return options;
}

class CatchUpCost : public testing::Test {
 protected:
  // Returns how long a member that has missed kPositions takes to learn them, from its call of
  // catchup().
  static Duration measure(std::int64_t compat_d8) {
    StackPool stacks;
    Cluster cluster(world_of_three(), catchup_members(compat_d8), stacks);
    sim::World& world = cluster.world();
    world.run_until(world.now() + Duration::seconds(1));
    cluster.perform({.at = {}, .node = kWriter, .kind = OperationKind::kElect});
    world.run_until(world.now() + Duration::seconds(1));
    world.crash(kSleeper, {.commit = {}, .bulk = {}, .power = std::nullopt});
    write(cluster);
    world.boot(kSleeper);
    run(cluster, [&] { return cluster.node(kSleeper)->is_ready(); });

    const Instant begin = world.now();
    cluster.perform({.at = {}, .node = kSleeper, .kind = OperationKind::kCatchUp});
    run(cluster, [&] {
      return cluster.node(kSleeper)->image().first_missing(Position{}) > Position{kPositions};
    });
    EXPECT_TRUE(cluster.judge_set().verdict().clean());
    return world.now() - begin;
  }

 private:
  template <typename Done>
  static void run(Cluster& cluster, Done done) {
    ASSERT_EQ(cluster.world().run_until(done, 100'000'000), sim::RunEnd::kReached);
  }

  static void write(Cluster& cluster) {
    const Node& writer = *cluster.node(kWriter);
    std::uint64_t sent = 0;
    while (sent < kPositions) {
      const std::uint64_t burst = std::min<std::uint64_t>(512, kPositions - sent);
      cluster.with_application(kWriter, [&](Application& application) {
        for (std::uint64_t i = 0; i < burst; ++i)
          application.append_sized(kSmallEntryBytes);
      });
      sent += burst;
      run(cluster, [&] { return writer.image().first_missing(Position{}) > Position{sent}; });
    }
  }
};

TEST_F(CatchUpCost, IsATwentiethOfMesosRuleAtMost) {
  const Duration ours = measure(0);
  const Duration mesos = measure(1);
  std::cout << kPositions << " positions: " << ours.ns() / 1'000'000 << " ms by fetching, "
            << mesos.ns() / 1'000'000 << " ms by ballots (D8 switched back), a factor of "
            << mesos.ns() / ours.ns() << "\n";
  EXPECT_GT(ours.ns(), 0);
  EXPECT_GE(mesos.ns(), 20 * ours.ns());
}

}  // namespace
}  // namespace holdfast::scenarios
