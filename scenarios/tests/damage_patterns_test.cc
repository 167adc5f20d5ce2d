// The experiment of Protocol-Aware Recovery (Alagappan et al., FAST 2018): three members have four
// entries, each in a block of its own, and every subset of the twelve blocks is damaged.

#include <string>

#include <gtest/gtest.h>

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

constexpr unsigned kPatternMembers = 3;
constexpr unsigned kPatternEntries = 4;
constexpr unsigned kPatterns = 1 << (kPatternMembers * kPatternEntries);

bool is_in_pattern(unsigned pattern, unsigned member, unsigned entry) {
  return (pattern >> (member * kPatternEntries + entry) & 1) != 0;
}

bool leaves_copies(unsigned pattern) {
  return (pattern & pattern >> kPatternEntries & pattern >> 2 * kPatternEntries) == 0;
}

// Whether the members run when their blocks are damaged, or have all lost power.
enum class Before : std::uint8_t { kRunning, kCrashed };

// The last append makes the members store that the four entries are chosen, and their restarts move
// the entries into tables.
RunPlan plan_of_pattern(unsigned pattern, Before before) {
  RunPlan plan;
  plan.scenario = "damaged_disks";
  plan.world.seed = pattern;
  plan.world.nodes = kPatternMembers;
  plan.world.quorum = 2;
  plan.world.length = Duration::milliseconds(4000);
  plan.liveness_events_max = 20'000;
  ClusterOptions& cluster = plan.cluster;
  cluster.elections = holdfast::Elections::kByElector;
  cluster.repairs = 1;
  cluster.scrub_interval = Duration::milliseconds(200);
  cluster.entry_bytes_max = 16 << 10;
  for (unsigned i = 0; i <= kPatternEntries; ++i) {
    plan.operations.push_back({.at = Duration::milliseconds(2500 + 50 * i),
                               .node = {1},
                               .kind = OperationKind::kAppendLarge,
                               .arg = 8});
  }
  for (unsigned i = 0; i < kPatternMembers; ++i) {
    plan.faults.push_back({.kind = sim::FaultKind::kRestart,
                           .at = Duration::milliseconds(3000 + 100 * i),
                           .duration = Duration::milliseconds(10),
                           .target = sim::node_at(i)});
  }
  for (unsigned i = 0; i < kPatternMembers && before == Before::kCrashed; ++i) {
    plan.faults.push_back({.kind = sim::FaultKind::kCrashLost,
                           .at = Duration::milliseconds(3400),
                           .duration = Duration::milliseconds(200),
                           .target = sim::node_at(i)});
  }
  return plan;
}

// Returns the number of members that it has damaged.
unsigned damage_blocks(Cluster& cluster, unsigned pattern) {
  unsigned damaged = 0;
  for (unsigned member = 0; member < kPatternMembers; ++member) {
    const NodeId id = sim::node_at(member);
    const sim::FileSystemImage files = cluster.world().disk(id).snapshot();
    const auto largest = std::ranges::max_element(files.files, {}, [](const auto& file) {
      return file.first.ends_with(".ldb") ? file.second.size() : 0;
    });
    // The table has five entries of the same size, and little else.
    const std::size_t entry_bytes = largest->second.size() / (kPatternEntries + 1);
    for (unsigned entry = 0; entry < kPatternEntries; ++entry) {
      if (!is_in_pattern(pattern, member, entry)) continue;
      cluster.disks().damage().flip_bit(id,
                                        {largest->first, entry * entry_bytes + entry_bytes / 2});
    }
    if ((pattern >> member * kPatternEntries) % (1 << kPatternEntries) != 0) ++damaged;
  }
  return damaged;
}

// Returns true if all members have the whole log.
bool play_pattern(unsigned pattern, Before before, StackPool& stacks) {
  const RunPlan plan = plan_of_pattern(pattern, before);
  unsigned damaged = 0;
  bool is_whole = true;
  RunHooks hooks;
  hooks.at_start = [&](Cluster& cluster) {
    cluster.world().at(Instant() + Duration::milliseconds(3500), [&] {
      for (unsigned member = 0; member < kPatternMembers; ++member)
        EXPECT_EQ(cluster.world().up(sim::node_at(member)), before == Before::kRunning);
      damaged = damage_blocks(cluster, pattern);
    });
  };
  hooks.at_end = [&](Cluster& cluster) {
    for (unsigned member = 0; member < kPatternMembers; ++member) {
      const LogImage& image = cluster.node(sim::node_at(member))->image();
      is_whole &= image.first_missing({}) > Position{kPatternEntries};
    }
  };
  const RunResult result = run(plan, stacks, hooks);
  EXPECT_TRUE(result.violations.empty()) << pattern << ": " << result.violations.front().text;
  EXPECT_EQ(result.outcome == RunOutcome::kPassed, is_whole) << pattern << ": " << result.note;
  EXPECT_EQ(is_whole, leaves_copies(pattern)) << pattern;
  // Only a member that has kept its vote has lost positions.
  if (is_whole) {
    EXPECT_EQ(result.points[static_cast<std::size_t>(Point::kLostFetched)], damaged) << pattern;
  }
  return is_whole;
}

TEST(DamagePatterns, SomePatternsHealIfTheyLeaveACopyOfEachEntry) {
  StackPool stacks;
  for (unsigned pattern = 0; pattern < kPatterns && !HasFailure(); pattern += 117)
    play_pattern(pattern, pattern % 2 == 0 ? Before::kRunning : Before::kCrashed, stacks);
}

unsigned heal_all_patterns(Before before) {
  StackPool stacks;
  unsigned healed = 0;
  for (unsigned pattern = 0; pattern < kPatterns && !testing::Test::HasFailure(); ++pattern)
    healed += play_pattern(pattern, before, stacks) ? 1 : 0;
  return healed;
}

TEST(DamagePatternsLong, AllPatternsHealIfTheyLeaveACopyOfEachEntry) {
  EXPECT_EQ(heal_all_patterns(Before::kRunning), 2401u);
}

TEST(DamagePatternsLong, TheyAlsoHealIfEveryMemberHasCrashed) {
  EXPECT_EQ(heal_all_patterns(Before::kCrashed), 2401u);
}

}  // namespace
}  // namespace holdfast::scenarios
