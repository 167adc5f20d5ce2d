// Tests the conditions under which a simulated run counts as undecided (neither passed nor failed),
// for example because its faults exceeded what the log promises to survive.

#include <gtest/gtest.h>

#include "scenarios/catalog/catalog.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/machines/membership_tracker.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

constexpr sim::NodeSet kThree = sim::NodeSet::first(3);

void repeat_event(sim::World& world, Duration pause) {
  world.at(world.now() + pause, [&world, pause] { repeat_event(world, pause); });
}

TEST(Excuses, the_limit_on_events_excuses_no_run_whose_time_stands_still) {
  StackPool stacks;
  RunPlan plan;
  plan.events_max = 250'000;
  const auto run_with = [&](Duration pause) {
    return run(plan, stacks, {.at_start = [&](Cluster& cluster) {
                 repeat_event(cluster.world(), pause);
               }});
  };
  for (const sim::Profile profile : {sim::Profile::kDefault, sim::Profile::kBeyond}) {
    plan.world.profile = profile;
    const RunResult stuck = run_with(Duration::nanoseconds(1));
    ASSERT_EQ(stuck.exit_code, 11);
    EXPECT_TRUE(stuck.violations.front().text.starts_with("time stands still"));
    EXPECT_EQ(run_with(Duration::microseconds(10)).outcome, RunOutcome::kUndecided);
  }
}

TEST(Excuses, a_member_counts_for_a_quorum_unless_its_disk_was_lost) {
  MembershipTracker tracker({.members = kThree, .quorum = 2});
  for_each_node(kThree, [&](NodeId id) { tracker.on_began_voting(id); });
  tracker.on_stopped_voting({1});
  tracker.on_disk_lost({2});
  EXPECT_TRUE(tracker.has_quorums(kThree));
  EXPECT_FALSE(tracker.has_quorums(sim::NodeSet::first(2)));
  tracker.on_disk_lost({1});
  EXPECT_FALSE(tracker.has_quorums(kThree));
  tracker.on_began_voting({2});
  EXPECT_TRUE(tracker.has_quorums(kThree));
}

TEST(Excuses, disks_that_are_lost_before_the_first_start_excuse_nothing) {
  MembershipTracker tracker({.members = kThree, .quorum = 2});
  for_each_node(kThree, [&](NodeId id) { tracker.on_disk_lost(id); });
  EXPECT_TRUE(tracker.has_quorums(kThree));
}

TEST(Excuses, an_old_list_is_out_of_use_when_a_quorum_finds_the_new_one_on_its_disks) {
  MembershipTracker tracker({.members = kThree, .quorum = 2});
  for_each_node(kThree, [&](NodeId id) { tracker.on_began_voting(id); });
  const auto start_with_list = [&](Duration learned_after) {
    for_each_node(sim::NodeSet::first(2), [&](NodeId id) {
      tracker.on_event({0, Instant(), id, EventKind::kRestored, {}, {}});
      tracker.on_event({0,
                        Instant() + learned_after,
                        id,
                        EventKind::kMembersChanged,
                        {1, 1, 0b110, 0, 0, 0},
                        {}});
    });
  };
  start_with_list(Duration::milliseconds(1));
  EXPECT_EQ(tracker.lists_in_use().size(), 2u);
  start_with_list(Duration());
  EXPECT_EQ(tracker.lists_in_use().size(), 1u);
}

TEST(Excuses, a_run_in_which_nothing_was_chosen_does_not_pass) {
  StackPool stacks;
  RunPlan plan = find_scenario("steady")->draw(1, sim::Profile::kBeyond);
  EXPECT_EQ(run(plan, stacks).outcome, RunOutcome::kPassed);
  plan.operations.clear();
  const RunResult idle = run(plan, stacks);
  EXPECT_EQ(idle.outcome, RunOutcome::kUndecided);
  EXPECT_EQ(idle.note, "no entry was chosen");
}

}  // namespace
}  // namespace holdfast::scenarios
