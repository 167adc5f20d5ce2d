#include "properties/clients/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

class SettingsTest : public testing::Test {
 protected:
  // The first list has the members 1 and 2.
  SettingsTest() {
    list.members = {machine(1), machine(2)};
    adopt();
  }

  static ListedMember machine(std::uint8_t id) {
    const std::string host = "node" + std::to_string(id);
    return {.id = {id}, .address = host + ":1", .client_address = host + ":2"};
  }

  void adopt() {
    ++list.version;
    judge.adopted(NodeId{1}, list);
  }

  // Runs a successful command that sets a hold, which protects the positions from `from` on against
  // truncation.  Without `from`, the command releases the hold.
  void hold(std::uint64_t op, std::optional<Position> from) {
    judge.began(op, {SettingsJudge::hold("billing", from)});
    list.retention.holds.clear();
    if (from) list.retention.holds.push_back({"billing", *from});
    adopt();
    judge.ended(op, Outcome::kOk);
  }

  void truncate_to(std::uint64_t position) {
    run.event(1, EventKind::kBegin, {position, kNoPosition});
  }

  void expect_objection(const std::string& text) {
    EXPECT_EQ(run.count("settings"), 1u);
    EXPECT_THAT(run.describe(), testing::HasSubstr(text));
  }

  EventScript run;
  SettingsJudge& judge = *run.judge_set().settings();
  MemberList list;
};

TEST_F(SettingsTest, ACommandWithAnUnknownOutcomeMayTakeEffectLater) {
  judge.began(1, {SettingsJudge::member({3}, "node3:1", "node3:2"), SettingsJudge::member({1})});
  judge.ended(1, Outcome::kUnknown);
  list.goal = {machine(2), machine(3)};
  list.members.push_back(machine(3));
  adopt();
  list.members = std::exchange(list.goal, {});
  adopt();
  EXPECT_EQ(run.count("settings"), 0u);
}

TEST_F(SettingsTest, ASettingChangesWithoutACommand) {
  hold(1, Position{5});
  judge.began(2, {SettingsJudge::member({2})});
  list.members.pop_back();
  list.retention = {};
  adopt();
  expect_objection("the hold billing is removed, but no valid command");
}

TEST_F(SettingsTest, ACommandThatHasSucceededTakesEffectAgain) {
  hold(1, Position{5});
  hold(2, Position{9});
  list.retention.holds.front().from = Position{5};
  adopt();
  expect_objection("the hold billing is set to position 5, but no valid command");
}

TEST_F(SettingsTest, ARefusedCommandHasBegunAChange) {
  judge.began(1, {SettingsJudge::member({2})});
  list.goal = {machine(1)};
  adopt();
  judge.ended(1, Outcome::kFailed);
  expect_objection("command 1 says that nothing was changed, but member 2 is removed");
}

TEST_F(SettingsTest, ACommandSucceedsWhileItsChangeIsOnlyUnderWay) {
  judge.began(1, {SettingsJudge::member({2})});
  list.goal = {machine(1)};
  adopt();
  judge.ended(1, Outcome::kOk);
  expect_objection("there is no list in which member 2 is removed");
}

TEST_F(SettingsTest, OnlyAConcurrentCommandMayRestOnAnOlderList) {
  judge.began(1, {SettingsJudge::hold("billing", std::nullopt)});
  hold(2, Position{5});
  judge.ended(1, Outcome::kOk);
  EXPECT_EQ(run.count("settings"), 0u);
  judge.began(3, {SettingsJudge::hold("billing", std::nullopt)});
  judge.ended(3, Outcome::kOk);
  expect_objection("command 3 succeeds, but there is no list in which the hold billing is removed");
}

TEST_F(SettingsTest, ATruncationMayPassAHoldOnlyAfterItsRelease) {
  hold(1, Position{5});
  truncate_to(5);
  hold(2, std::nullopt);
  truncate_to(6);
  hold(3, Position{8});
  EXPECT_EQ(run.count("settings"), 0u);
  truncate_to(9);
  expect_objection("the log begins at position 9, but the hold billing keeps those from 8 on");
}

TEST_F(SettingsTest, AHoldIsConfirmedAfterItsEntriesAreGone) {
  truncate_to(6);
  hold(1, Position{5});
  expect_objection("the log begins at position 6");
}

}  // namespace
}  // namespace holdfast::properties
