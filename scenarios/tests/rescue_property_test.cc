// Tests a rescue, which merges the surviving disks of a cluster into one log.  Random runs are cut
// short, and some of the disks are merged as if all others were lost.  The rescue's report must
// agree with the values that were really chosen.

#include <set>

#include <gtest/gtest.h>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/member_scenarios.h"
#include "scenarios/catalog/wipes.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t kRescueSeeds = 100;
#else
constexpr std::uint64_t kRescueSeeds = 800;
#endif
// After each run, this many random subsets of the members' disks are merged.
constexpr std::uint64_t kSets = 12;

// Counts how often each kind of result occurred in all runs, so that the test can fail if one of
// them was never exercised.
struct Seen {
  std::uint64_t merged = 0;
  std::uint64_t quorums = 0;
  // The number of merges that recovered the complete log from fewer disks than a quorum.
  std::uint64_t complete = 0;
  std::uint64_t of_changed_members = 0;
  // The number of merges that lacked or replaced a chosen value, and whose report had warned of
  // that.
  std::uint64_t missed = 0;
};

void merge(Cluster& cluster, sim::NodeSet disks, Seen& seen) {
  const RescueCheck check = cluster.disks().rescues().rescue(disks);
  EXPECT_EQ(check.wrong, "");
  const bool suffices = check.is_complete && !check.has_quorum;
  const bool has_changed = cluster.judge_set().facts().chosen().lists().size() > 1;
  seen.merged += check.has_merged ? 1 : 0;
  seen.quorums += check.has_quorum ? 1 : 0;
  seen.complete += suffices ? 1 : 0;
  seen.of_changed_members += suffices && has_changed ? 1 : 0;
  seen.missed += check.has_lost ? 1 : 0;
}

void merge_after(std::uint64_t seed, StackPool& stacks, Seen& seen) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("rescue");
  RunPlan plan = seed % 3 == 0 ? draw_wipes(seed, sim::Profile::kDefault)
                               : draw_change_members(seed, sim::Profile::kDefault);
  plan.cluster.store = StoreKind::kMemory;
  RunHooks hooks;
  hooks.until_event = static_cast<std::uint64_t>(sim::uniform(key.draw(0), 50, 3000));
  hooks.at_end = [&](Cluster& cluster) {
    const auto all = (std::uint32_t{1} << plan.world.nodes) - 1;
    std::set<std::uint32_t> sets;
    for (std::uint64_t i = 0; i < kSets; ++i)
      sets.insert(static_cast<std::uint32_t>(1 + sim::below(key.draw(i + 1), all)));
    for (const std::uint32_t disks : sets) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", disks " + std::to_string(disks));
      merge(cluster, sim::NodeSet{disks}, seen);
    }
  };
  maybe(run(plan, stacks, hooks).exit_code == 0);
}

TEST(RescueProperty, WhatItSaysIsSoWhateverWasLost) {
  StackPool stacks;
  Seen seen;
  for (std::uint64_t seed = 1; seed <= kRescueSeeds && !HasFailure(); ++seed)
    merge_after(seed, stacks, seen);
  EXPECT_GT(seen.merged, kRescueSeeds * 4);
  EXPECT_GT(seen.quorums, kRescueSeeds);
  EXPECT_GT(seen.complete, kRescueSeeds / 10);
  EXPECT_GT(seen.of_changed_members, kRescueSeeds / 20);
  EXPECT_GT(seen.missed, kRescueSeeds / 10) << "nothing is ever missing: the test sees nothing";
}

}  // namespace
}  // namespace holdfast::scenarios
