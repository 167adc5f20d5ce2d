#include "protocol/paxos/member_steps.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast {
namespace {

using StepKind = MemberStep::Kind;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns one of the log's initial members or, if `directory` (the id of a data directory) is
// given, a machine that joins or has joined later.
ListedMember member(std::uint8_t id, std::uint64_t directory = 0) {
  return {.id = {id}, .first_life = {}, .directory = {directory}};
}

MemberList list(std::vector<ListedMember> members, std::vector<ListedMember> goal) {
  return {.version = 4, .members = std::move(members), .goal = std::move(goal)};
}

std::vector<MachineStatus> all_ready(const MemberList& list) {
  std::vector<MachineStatus> statuses;
  for (const auto* members : {&list.members, &list.goal}) {
    for (const ListedMember& each : *members)
      statuses.push_back({.id = each.id, .directory = each.directory, .ready = true});
  }
  return statuses;
}

std::vector<int> ids(const MemberList& list) {
  std::vector<int> ids;
  for (const ListedMember& each : list.members)
    ids.push_back(each.id.value);
  return ids;
}

TEST(MemberSteps, no_goal_is_done) {
  EXPECT_EQ(next_step(list({member(1)}, {}), {}, {1}).kind, StepKind::kDone);
}

TEST(MemberSteps, newcomers_come_before_others_leave) {
  const MemberList now =
      list({member(1), member(2), member(3)}, {member(1), member(2), member(4, 9)});
  const MemberStep first = next_step(now, all_ready(now), {1});
  ASSERT_EQ(first.kind, StepKind::kWrite) << first.why;
  EXPECT_THAT(ids(first.next), ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(first.next.version, 5u);
  EXPECT_FALSE(first.next.goal.empty());

  const MemberStep second = next_step(first.next, all_ready(first.next), {1});
  ASSERT_EQ(second.kind, StepKind::kWrite) << second.why;
  EXPECT_THAT(ids(second.next), ElementsAre(1, 2, 4));
  EXPECT_TRUE(second.next.goal.empty()) << "the last step completes the change";
}

TEST(MemberSteps, silent_members_leave_first) {
  const MemberList now =
      list({member(1), member(2), member(3)}, {member(1), member(2), member(4, 9)});
  auto statuses = all_ready(now);
  statuses[2].ready = false;
  statuses[2].silent = true;
  const MemberStep step = next_step(now, statuses, {1});
  ASSERT_EQ(step.kind, StepKind::kWrite) << step.why;
  EXPECT_THAT(ids(step.next), ElementsAre(1, 2));
}

// The recovery of a lost disk needs a quorum of other members.  So if the member list shrank to {1,
// 2} while member 1 is recovering, member 1 could never finish.
TEST(MemberSteps, no_step_leads_to_a_list_without_a_quorum_that_votes) {
  const MemberList now = list({member(1), member(2), member(3)}, {member(1), member(2)});
  auto statuses = all_ready(now);
  statuses[0].ready = false;
  const MemberStep step = next_step(now, statuses, {2});
  EXPECT_EQ(step.kind, StepKind::kWait);
  EXPECT_THAT(step.why, HasSubstr("member 1"));
}

TEST(MemberSteps, newcomers_are_waited_for) {
  const MemberList now = list({member(1)}, {member(1), member(2, 8)});
  const std::vector<MachineStatus> statuses{
      {.id = {1}, .directory = {}, .ready = true},
      {.id = {2}, .directory = {8}, .silent = true, .why = "does not answer"}};
  EXPECT_EQ(missing_newcomer(now, statuses), "member 2 does not answer");
  const MemberStep step = next_step(now, statuses, {1});
  EXPECT_EQ(step.kind, StepKind::kWait);
  EXPECT_EQ(step.why, "member 2 does not answer");
}

TEST(MemberSteps, newcomers_get_the_lowest_unused_ids) {
  MemberList now = list({member(1), member(3)}, {member(1), member(5, 9), member(0), member(0)});
  ASSERT_TRUE(give_ids(now));
  EXPECT_EQ(now.goal[2].id, NodeId{2});
  EXPECT_EQ(now.goal[3].id, NodeId{4});
  now.goal.assign(255, member(0));
  EXPECT_FALSE(give_ids(now));
}

TEST(MemberSteps, no_id_is_given_again_before_all_others_were_given_as_often) {
  MemberList now = list({member(1), member(2)}, {});
  std::vector<int> given;
  for (std::uint64_t directory = 1; directory <= 2 * 254; ++directory) {
    now.goal = {member(1), member(0, directory)};
    ASSERT_TRUE(give_ids(now));
    given.push_back(now.goal[1].id.value);
    while (!now.goal.empty()) {
      MemberStep step = next_step(now, all_ready(now), {1});
      ASSERT_EQ(step.kind, StepKind::kWrite) << step.why;
      seal(step.next, now, {});
      now = std::move(step.next);
    }
  }
  std::vector<int> expected;
  for (int round = 0; round < 2; ++round) {
    for (int id = 3; id <= 255; ++id)
      expected.push_back(id);
    expected.push_back(2);
  }
  EXPECT_EQ(given, expected);
}

TEST(MemberSteps, the_coordinator_leaves_last) {
  const MemberList now = list({member(1), member(2), member(3)}, {member(3)});
  const MemberStep first = next_step(now, all_ready(now), {1});
  EXPECT_THAT(ids(first.next), ElementsAre(1, 3));
  const MemberStep second = next_step(first.next, all_ready(first.next), {1});
  EXPECT_EQ(second.kind, StepKind::kHandOver);
  EXPECT_THAT(ids(second.next), ElementsAre(3));
}

TEST(MemberSteps, a_directory_under_the_same_id_is_another_member) {
  const MemberList now = list({member(1), member(2, 7)}, {member(1), member(2, 8)});
  const MemberStep step = next_step(now, all_ready(now), {1});
  ASSERT_EQ(step.kind, StepKind::kWrite) << step.why;
  EXPECT_THAT(ids(step.next), ElementsAre(1)) << "the holder of the id leaves first";
}

TEST(MemberSteps, incarnations_rise_when_members_come_and_go) {
  const MemberList before = list({member(1), member(2), member(3)}, {});
  const Incarnations seen{{.member = {2}, .registered = {4}, .voted = {3}}};
  MemberList without = before;
  ++without.version;
  without.members.erase(without.members.begin() + 1);
  seal(without, before, seen);
  EXPECT_EQ(without.known.of({2}), Incarnation{5});
  EXPECT_EQ(without.known.voted({2}), Incarnation{3});

  MemberList again = without;
  ++again.version;
  again.members.insert(again.members.begin() + 1, member(2, 8));
  seal(again, without, seen);
  EXPECT_EQ(again.find({2})->first_life, Incarnation{6});
  EXPECT_EQ(again.known.voted({2}), Incarnation{6});
  EXPECT_EQ(again.find({1})->first_life, Incarnation{0}) << "who stays keeps its life";
}

}  // namespace
}  // namespace holdfast
