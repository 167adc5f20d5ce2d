#include "properties/safety/monotonic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;
using Record = Directory::Record;

// Node 2 voted for entry 1 at position 0, ballot 5, and then crashed.
EventScript voted_and_crashed() {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.promised(2, ballot(5));
  run.accepted(2, 0, ballot(5), entry(1));
  run.crash(2);
  return run;
}

Record record(std::uint64_t p, Ballot promised, Ballot performed, std::optional<Value> value) {
  return {.position = p, .promised = promised, .performed = performed, .value = std::move(value)};
}

TEST(Monotonic, EverythingSaidIsThere) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(5), .records = {record(0, ballot(5), ballot(5), entry(1))}});
  run.promised(2, ballot(6));
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(Monotonic, MoreThanWasSaidMayBeThere) {
  EventScript run = voted_and_crashed();
  run.append_called(1, 2, entry(2));
  run.boot(
      2,
      {.promised = ballot(9),
       .records = {record(0, ballot(7), ballot(6, 3), entry(2)), record(1, ballot(8), {}, {})}});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(Monotonic, TheVoteMayBeLearnedByThen) {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.crash(2);
  run.boot(2, {.promised = ballot(5), .learned = {{0, 0}}});
  run.finish();
  EXPECT_CLEAN(run);
}

// Returns a run in which node 2 confirms two incarnations (disk generations) of member 3, and then
// crashes and boots once again.  The events' words are the member (3), the highest incarnation
// that it has registered (2), and the highest with which it may have voted (1).
EventScript vouched_and_crashed() {
  EventScript run;
  run.boot_all();
  run.event(2, EventKind::kKnown, {3, 2, 1});
  run.event(2, EventKind::kVouched, {3, 2, 1});
  run.crash(2);
  run.boot(2, {});
  return run;
}

TEST(Monotonic, TheNumbersThatWereSaidOrHigherOnesAreThere) {
  for (const std::uint64_t voted : {1, 2}) {
    EventScript run = vouched_and_crashed();
    run.event(2, EventKind::kKnown, {3, 2, voted});
    run.finish();
    EXPECT_CLEAN(run);
  }
}

TEST(Monotonic, ANumberThatIsRegisteredIsLost) {
  EventScript run = vouched_and_crashed();
  run.event(2, EventKind::kKnown, {3, 1, 1});
  run.finish();
  EXPECT_THAT(run.describe(),
              HasSubstr("incarnation 1 of member 3 is registered, but 2 was reported"));
}

TEST(Monotonic, ANumberThatWasAboutToVoteIsLost) {
  EventScript run = vouched_and_crashed();
  run.event(2, EventKind::kKnown, {3, 2, 0});
  run.finish();
  EXPECT_THAT(run.describe(), HasSubstr("incarnation 0 of member 3 was about to vote, but 1"));
}

TEST(Monotonic, TheImplicitPromiseIsLost) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(4), .records = {record(0, ballot(5), ballot(5), entry(1))}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, TheVoteIsLost) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(5)});
  EXPECT_EQ(run.count("monotonic"), 0u);  // The node may still report more records.
  run.promised(2, ballot(6));
  EXPECT_EQ(run.count("monotonic"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("position 0"));
}

TEST(Monotonic, TheVoteIsLostAndTheNodeSaysNothingMore) {
  for (const bool crash : {true, false}) {
    EventScript run = voted_and_crashed();
    run.boot(2, {.promised = ballot(5)});
    if (crash) run.crash(2);
    if (!crash) run.finish();
    EXPECT_EQ(run.count("monotonic"), 1u);
  }
}

TEST(Monotonic, TheVoteIsAnotherValue) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(5), .records = {record(0, ballot(5), ballot(5), entry(2))}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, TheVoteIsAnOlderOne) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(5), .records = {record(0, ballot(5), ballot(3), entry(1))}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, TheVoteDidNotRaiseThePositionsPromise) {
  EventScript run = voted_and_crashed();
  run.boot(2, {.promised = ballot(5), .records = {record(0, ballot(3), ballot(5), entry(1))}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AnExplicitPromiseIsLost) {
  EventScript run;
  run.boot_all();
  run.promised(2, 7, ballot(5));
  run.crash(2);
  run.boot(2, {.records = {record(7, ballot(4), {}, {})}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AWipedDiskOwesNothing) {
  EventScript run = voted_and_crashed();
  run.wipe(2);
  run.boot(2, {.status = Status::kEmpty, .rounds = 0});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(Monotonic, WhatIsTruncatedNeedsNoRecord) {
  EventScript run;
  run.boot_all();
  for (std::uint64_t p = 0; p < 3; ++p)
    run.append(p + 1, p);
  run.truncate(9, 2, 3);
  run.crash(2);
  run.boot(2, {.promised = ballot(5), .begin = 2, .begin_at = 3, .learned = {{2, 3}}});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(Monotonic, ALearnedMarkInMemoryOnlyMayBeLost) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1));
  run.learned(2, 0, entry(1));
  // Member 2 answers this request for a promise from the value that it has learned in memory.  It
  // stores no promise, so the judge must not expect one on its disk after the crash.
  run.promised(2, 0, ballot(9, 3));
  run.learned(3, 0, entry(1));
  run.accepted(3, 0, ballot(5), entry(1));
  run.crash(2);
  run.crash(3);
  run.boot(2, {.records = {record(0, ballot(5), ballot(5), entry(1))}});
  run.boot(3);
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(Monotonic, ALearnedMarkThatWasOnDiskMayNot) {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.crash(3);
  run.boot(3, {.learned = {{0, 0}}});
  run.crash(3);
  run.boot(3, {.records = {record(0, ballot(5), ballot(5), entry(1))}});
  run.finish();
  EXPECT_EQ(run.count("monotonic"), 1u);
}

// Node 2 lost its disk, and had to learn the positions 3 to 5 before it voted again.
EventScript recovered_and_crashed() {
  EventScript run;
  run.boot_all();
  run.crash(2);
  run.wipe(2);
  run.boot(2, {.status = Status::kRecovering, .incarnation = {1}});
  run.event(2, EventKind::kRegistered, {1, 3, 5});
  run.crash(2);
  return run;
}

TEST(Monotonic, WhoVotesAgainHasWhatItMissed) {
  EventScript run = recovered_and_crashed();
  run.boot(2, {.begin = 4, .begin_at = 9, .incarnation = {1}, .learned = {{4, 5}}});
  run.finish();
  EXPECT_EQ(run.count("monotonic"), 0u) << run.describe();
}

TEST(Monotonic, WhoVotesAgainLacksWhatItMissed) {
  EventScript run = recovered_and_crashed();
  run.boot(2, {.incarnation = {1}, .learned = {{3, 4}}});
  run.finish();
  EXPECT_EQ(run.count("monotonic"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("position 5: the directory says VOTING, but lacks"));
}

TEST(Monotonic, WhoStillRecoversMayLackIt) {
  EventScript run = recovered_and_crashed();
  run.boot(2, {.status = Status::kRecovering, .incarnation = {1}});
  run.finish();
  EXPECT_EQ(run.count("monotonic"), 0u) << run.describe();
}

TEST(Monotonic, TheReservedRoundsAreLost) {
  EventScript run;
  run.boot_all();
  run.proposed(2, 0, ballot(50, 2), Value::nop());
  run.crash(2);
  run.boot(2, {.rounds = 49});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, TheStatusGoesBack) {
  EventScript run = voted_and_crashed();
  run.boot(2,
           {.status = Status::kEmpty,
            .promised = ballot(5),
            .records = {record(0, ballot(5), ballot(5), entry(1))}});
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AVoteBelowAnExplicitPromise) {
  EventScript run;
  run.boot_all();
  run.promised(2, 0, ballot(7, 3));
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AVoteBelowAnEarlierVote) {
  EventScript run;
  run.boot_all();
  run.accepted(2, 0, ballot(7, 3), Value::nop());
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AVoteBelowTheImplicitPromise) {
  EventScript run;
  run.promises_are_told();
  run.boot_all();
  run.promised(2, ballot(7, 3));
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AnImplicitPromiseDoesNotCoverAPositionWithARecord) {
  EventScript run;
  run.boot_all();
  run.accepted(2, 0, ballot(5), Value::nop());
  run.promised(2, ballot(7, 3));
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_CLEAN(run);
}

TEST(Monotonic, TwoSayingsOfOneStepHaveNoOrder) {
  EventScript run;
  run.promises_are_told();
  run.boot_all();
  for (const std::uint8_t n : {1, 3})
    run.promised(n, ballot(5));
  run.one_step();
  run.promised(2, ballot(7, 3));
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_CLEAN(run);
}

TEST(Monotonic, ImplicitPromisesGoDown) {
  EventScript run;
  run.boot_all();
  run.promised(2, ballot(7));
  run.promised(2, ballot(7));
  EXPECT_CLEAN(run);
  run.promised(2, ballot(6));
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, ExplicitPromisesGoDown) {
  EventScript run;
  run.boot_all();
  run.promised(2, 3, ballot(7));
  run.promised(2, 3, ballot(7));
  EXPECT_CLEAN(run);
  run.promised(2, 3, ballot(6));
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AnExplicitPromiseBelowTheImplicitOne) {
  EventScript run;
  run.boot_all();
  run.promised(2, ballot(7));
  run.promised(2, 3, ballot(6));
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, TwoValuesAtOneBallot) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.proposed(1, 0, ballot(5), entry(1));
  run.proposed(1, 1, ballot(5), Value::nop());
  run.proposed(1, 0, ballot(6), Value::nop());
  run.proposed(1, 0, ballot(5), entry(1));
  EXPECT_CLEAN(run);
  run.proposed(1, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 2u);  // The NOP conflicts with both proposals of entry 1.
}

TEST(Monotonic, TwoProposersAtOneBallot) {
  EventScript run;
  run.boot_all();
  run.proposed(1, 0, ballot(5), Value::nop());
  run.proposed(2, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, OneReplicaVotesForTwoValuesAtOneBallot) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(2, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(5), entry(1));
  EXPECT_CLEAN(run);
  run.accepted(2, 0, ballot(5), Value::nop());
  EXPECT_EQ(run.count("monotonic"), 1u);
}

TEST(Monotonic, AnElectionBallotIsUsedAgainAfterACrash) {
  EventScript run;
  run.boot_all();
  run.electing(2, ballot(5, 2));
  run.crash(2);
  run.boot(2);
  run.electing(2, ballot(6, 2));
  EXPECT_CLEAN(run);
  run.electing(2, ballot(5, 2));
  EXPECT_EQ(run.count("monotonic"), 1u);
}

}  // namespace
}  // namespace holdfast::properties
