#include "protocol/server/wanted_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::protocol_server {
namespace {

using ChangePurpose = ChangeMembersRequest::Purpose;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

ListedMember at(std::uint8_t id, std::string address) {
  return {.id = {id}, .first_life = {}, .directory = {}, .address = std::move(address)};
}

MemberList three() {
  return {.version = 4, .members = {at(1, "a:1"), at(2, "b:1"), at(3, "c:1")}};
}

std::vector<std::string> addresses_of(const std::vector<ListedMember>& members) {
  std::vector<std::string> all;
  for (const ListedMember& member : members)
    all.push_back(member.address);
  return all;
}

std::string refusal(const MemberList& now, const ChangeMembersRequest& request) {
  const auto goal = wanted_members(now, request);
  return goal ? "not refused" : goal.error().text;
}

TEST(WantedMembers, others_come_and_go) {
  const auto goal = wanted_members(three(), {.version = 4, .add = {"d:1"}, .remove = {{2}}});
  ASSERT_TRUE(goal) << goal.error().text;
  EXPECT_THAT(addresses_of(*goal), ElementsAre("a:1", "c:1", "d:1"));
  EXPECT_EQ(goal->back().id, NodeId{}) << "the coordinator gives it one";
}

TEST(WantedMembers, what_is_so_already_is_no_change) {
  const ChangeMembersRequest replace{.add = {"b:1"}, .remove = {{9}}};
  MemberList now = three();
  EXPECT_THAT(refusal(now, replace), HasSubstr("there is no member 9"));
  now.known.raise(NodeId{9}, Incarnation{1});  // as when it left
  const auto goal = wanted_members(now, replace);
  ASSERT_TRUE(goal) << goal.error().text;
  EXPECT_EQ(*goal, three().members);
}

TEST(WantedMembers, mistakes_are_refused_with_a_reason) {
  EXPECT_THAT(refusal(three(), {.remove = {{9}}}), HasSubstr("the members are 1, 2, 3"));
  EXPECT_THAT(refusal(three(), {.remove = {{3}}}), HasSubstr("two members survive no loss"));
  EXPECT_THAT(refusal(three(), {.remove = {{1}, {2}, {3}}}), HasSubstr("at least one member"));
  EXPECT_THAT(refusal(three(), {.add = {"nowhere"}}), HasSubstr("not a valid address"));
  EXPECT_THAT(refusal(three(), {.add = {"c:1"}, .remove = {{3}}, .two = true}),
              HasSubstr("c:1 is the address of member 3"));
  EXPECT_THAT(refusal(three(), {.version = 3}), HasSubstr("have changed since you looked"));
  EXPECT_EQ(refusal(three(), {.remove = {{3}}, .two = true}), "not refused");
}

TEST(WantedMembers, a_finish_during_a_change_is_told_what_the_change_waits_for) {
  MemberList now = three();
  now.goal = {at(1, "a:1")};
  const auto goal =
      wanted_members(now, {.purpose = ChangePurpose::kFinishUpgrade}, "member 1 is silent");
  ASSERT_FALSE(goal);
  EXPECT_THAT(goal.error().text,
              HasSubstr("leaves (member 1 is silent); wait for it or cancel it"));
}

TEST(WantedMembers, a_member_moves_to_another_address) {
  const auto goal = wanted_members(three(), {.moved = ListedClient{{2}, "x:1", "x:2"}});
  ASSERT_TRUE(goal) << goal.error().text;
  EXPECT_THAT(addresses_of(*goal), ElementsAre("a:1", "x:1", "c:1"));
  EXPECT_EQ(goal->at(1).client_address, "x:2");
  EXPECT_THAT(refusal(three(), {.moved = ListedClient{{9}, "x:1", "x:2"}}),
              HasSubstr("there is no member 9"));
  EXPECT_THAT(refusal(three(), {.moved = ListedClient{{2}, "x:1", "x"}}),
              HasSubstr("not a valid address"));
  EXPECT_THAT(refusal(three(), {.moved = ListedClient{{2}, "c:1", "x:2"}}),
              HasSubstr("c:1 is an address of member 3"));
  EXPECT_THAT(refusal(three(), {.moved = ListedClient{{2}, "x:1", "c:1"}}),
              HasSubstr("c:1 is an address of member 3"));
  EXPECT_THAT(refusal(three(), {.moved = ListedClient{{2}, "x:1", "x:1"}}),
              HasSubstr("x:1 is named twice"));
  EXPECT_EQ(refusal(three(), {.moved = ListedClient{{2}, "b:1", "x:2"}}), "not refused");
}

TEST(WantedMembers, any_bytes_in_a_list_reach_clients_as_text) {
  const std::vector<ListedClient> listed = listed_clients({at(1, "a\xff\n:1")});
  EXPECT_THAT(listed.front().address, ::testing::StrCaseEq("a\\xff\\n:1"));
}

TEST(WantedMembers, one_change_at_a_time) {
  MemberList now = three();
  now.goal = {at(1, "a:1"), at(2, "b:1"), at(0, "d:1")};
  EXPECT_THAT(refusal(now, {.add = {"e:1"}}), HasSubstr("d:1 joins, member 3 leaves"));
  EXPECT_EQ(refusal(now, {.add = {"e:1"}, .instead = true}), "not refused");
  EXPECT_EQ(*wanted_members(now, {.purpose = ChangePurpose::kCancel}), now.members);
}

}  // namespace
}  // namespace holdfast::protocol_server
