#include "properties/safety/learned_is_chosen.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

TEST(LearnedIsChosen, LearnedOnTheFirstAck) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.learned(1, 0, entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("by 1"));
}

TEST(LearnedIsChosen, OneMemberVotingTwiceIsNoQuorum) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.learned(1, 0, entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
}

TEST(LearnedIsChosen, VotesAtTwoBallotsDoNotAddUp) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(6), entry(1));
  run.learned(1, 0, entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
}

TEST(LearnedIsChosen, AStrangersVoteDoesNotCount) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(9, 0, ballot(5), entry(1));
  run.learned(1, 0, entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
}

TEST(LearnedIsChosen, ALifeKilledBeforeItSaidItsNumberVotesUnderIt) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.event(1, EventKind::kKnown, {2, 1, 0});
  run.wipe(2);
  // Member 2 boots as a voter with a new disk (incarnation 1), as if it had been killed before it
  // emitted the event for that change.  Its vote must count nevertheless.
  run.boot(2, {.incarnation = {1}});
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(5), entry(1));
  run.learned(1, 0, entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 0u);
}

TEST(LearnedIsChosen, TheVoteOfALaterWipedNodeHappened) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(5), entry(1));
  run.wipe(2);
  run.chosen(1, 0, ballot(5), entry(1));
  run.learned(1, 0, entry(1));
  run.learned(3, 0, entry(1));
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(LearnedIsChosen, SaidChosenBelowAQuorumAtThatBallot) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1), ballot(5));
  run.accepted(3, 0, ballot(8), entry(1));
  EXPECT_CLEAN(run);
  run.chosen(3, 0, ballot(8), entry(1));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("no 2 members answered ACCEPT at that ballot"));
}

TEST(LearnedIsChosen, AFillMayChooseTheSameValueAgain) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1), ballot(5));
  run.accepted(2, 0, ballot(8, 3), entry(1));
  run.accepted(3, 0, ballot(8, 3), entry(1));
  run.chosen(3, 0, ballot(8, 3), entry(1));
  run.learn_all(0, entry(1));
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(LearnedIsChosen, ATombstoneBeforeAnyTruncateIsChosen) {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.append(2, 1);
  run.truncate_called(1, 3, 1);
  run.accepted(1, 2, ballot(5), Value::truncate({1}));
  run.learned(3, 0, Value::tombstone_for({2}));
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
}

TEST(LearnedIsChosen, ALearnedMarkFoundOnDiskNeedsAQuorum) {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.append_called(1, 2, entry(2));
  run.accepted(3, 1, ballot(5), entry(2));
  run.crash(3);
  run.boot(3, {.learned = {{0, 1}}});
  EXPECT_EQ(run.count("learned_is_chosen"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("position 1"));
}

// Counts the violations for a value that is learned without votes, after `wiped` members have lost
// their disks and vote again.  `number` is the disk generation that they claim; 0 means a first
// disk.
std::size_t objections_after_wipes(std::uint8_t wiped, Incarnation number) {
  EventScript run({{1}, {2}, {3}}, 2, Profile::kBeyond);
  run.boot_all();
  for (std::uint8_t n = 1; n <= wiped; ++n) {
    run.wipe(n);
    run.boot(n, {.status = Status::kEmpty});
    run.event(
        n, EventKind::kStatus, {static_cast<std::uint64_t>(Status::kVoting), number.value, 0});
  }
  run.learned(1, 0, Value::nop());
  return run.count("learned_is_chosen");
}

TEST(LearnedIsChosen, DoesNotApplyToALogThatWasFoundedAgain) {
  EXPECT_EQ(objections_after_wipes(3, {0}), 0u);
  EXPECT_EQ(objections_after_wipes(2, {0}), 1u);
  EXPECT_EQ(objections_after_wipes(3, {1}), 1u);
}

TEST(LearnedIsChosen, ADirectoryFromBeforeTheRunIsTakenForGranted) {
  EventScript run;
  run.boot_all({.begin = 100, .learned = {{100, 120}}});
  run.learned(2, 110, entry(1));
  run.append(2, 121);
  run.crash(2);
  run.boot(2, {.begin = 100, .learned = {{100, 121}}});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(LearnedIsChosen, VotesFoundBeforeTheRunMakeAQuorumWithThoseOfIt) {
  EventScript run;
  run.boot(
      1,
      {.records = {
           {.position = 0, .promised = ballot(3), .performed = ballot(3), .value = Value::nop()}}});
  run.boot(2);
  run.boot(3);
  run.accepted(2, 0, ballot(3), Value::nop());
  run.learned(2, 0, Value::nop());
  EXPECT_CLEAN(run);
}

}  // namespace
}  // namespace holdfast::properties
