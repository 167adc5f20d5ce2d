// Tests the conditions under which a simulated run counts as undecided (neither passed nor failed),
// for example because its faults exceeded what the log promises to survive.

#include <gtest/gtest.h>

#include "scenarios/catalog/catalog.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/membership_tracker.h"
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

MembershipTracker with_voters(int count) {
  const sim::NodeSet members = sim::NodeSet::first(count);
  MembershipTracker tracker({.members = members, .quorum = count / 2 + 1});
  for_each_node(members, [&](NodeId id) { tracker.on_began_voting(id); });
  return tracker;
}

TEST(Excuses, a_second_member_keeps_its_disk_only_while_it_joins) {
  MembershipTracker tracker = with_voters(1);
  auto open = tracker.on_change_asked({.joining = sim::NodeSet::of({2})});
  EXPECT_FALSE(tracker.survives_disk_loss({2}));
  EXPECT_TRUE(tracker.survives_disk_loss({3}));
  // The coordinator proposes the new member list at position 7.  The request for the change then
  // ends while the proposal is still open, and finally another value is learned at that position.
  tracker.on_event({.node = {1}, .kind = EventKind::kProposed, .words = {7, 1, 4}});
  open.reset();
  EXPECT_FALSE(tracker.survives_disk_loss({2}));
  tracker.on_event({.node = {1}, .kind = EventKind::kLearned, .words = {7}});
  EXPECT_TRUE(tracker.survives_disk_loss({2}));
}

TEST(Excuses, a_goal_of_four_members_survives_one_lost_disk) {
  for (const auto& [first, second] : {std::pair<NodeId, NodeId>({1}, {4}), {{4}, {1}}}) {
    MembershipTracker tracker = with_voters(3);
    MemberList list;
    for_each_node(sim::NodeSet::first(4), [&](NodeId id) { list.goal.push_back({.id = id}); });
    tracker.on_list(list);
    EXPECT_TRUE(tracker.survives_disk_loss(first));
    tracker.on_disk_lost(first);
    EXPECT_FALSE(tracker.survives_disk_loss(second));
  }
}

TEST(Excuses, a_member_that_has_confirmed_keeps_its_disk_only_if_the_next_list_needs_it) {
  for (const int members : {3, 4, 5}) {
    MembershipTracker tracker = with_voters(members);
    tracker.on_event({.node = {2}, .kind = EventKind::kSettled, .words = {1, 6, 1}});
    EXPECT_TRUE(tracker.survives_disk_loss({2}));
    const auto open = tracker.on_change_asked({.leaving = sim::NodeSet::of({1})});
    EXPECT_EQ(tracker.survives_disk_loss({2}), members > 3);
    EXPECT_TRUE(tracker.survives_disk_loss({3}));
    tracker.on_event({.node = {1}, .kind = EventKind::kLearned, .words = {7}});
    EXPECT_TRUE(tracker.survives_disk_loss({2}));
  }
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
