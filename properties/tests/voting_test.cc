#include "properties/safety/voting.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

// Returns a script in which a vote does not automatically make all members promise its ballot, so
// the test must emit every promise itself.
EventScript told(std::vector<NodeId> ids, std::size_t quorum) {
  EventScript run(std::move(ids), quorum);
  run.promises_are_told();
  run.boot_all();
  return run;
}

EventScript told() {
  return told({{1}, {2}, {3}}, 2);
}

void vouches(EventScript& run, std::uint8_t node, std::uint8_t of, std::uint64_t incarnation) {
  run.event(node, EventKind::kKnown, {of, incarnation, 0});
  run.event(node, EventKind::kVouched, {of, incarnation, 0});
}

void becomes_voting(EventScript& run,
                    std::uint8_t node,
                    std::uint64_t incarnation,
                    Ballot promised) {
  run.event(node,
            EventKind::kStatus,
            {static_cast<std::uint64_t>(Status::kVoting), incarnation, promised.value});
}

TEST(Voting, AVoteAtABallotThatOneMemberPromised) {
  EventScript run = told();
  run.promised(1, ballot(5));
  run.accepted(1, 0, ballot(5), entry(1));
  EXPECT_EQ(run.count("voting"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("2 members may still vote for anything at lower ballots"));
}

TEST(Voting, AVoteAtABallotThatAQuorumPromised) {
  EventScript run = told();
  run.promised(1, ballot(5));
  run.promised(2, ballot(5));
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(3, 0, ballot(5), entry(1));
  EXPECT_EQ(run.count("voting"), 0u);
}

// Only one member has accepted the lower value, so it is not chosen, but it still could be.
TEST(Voting, ALowerVoteThatAnotherMemberCanStillJoin) {
  EventScript run = told();
  run.promised(1, ballot(5));
  run.promised(2, ballot(5));
  run.accepted(1, 0, ballot(5), entry(1));
  run.promised(1, 0, ballot(8, 3));
  run.promised(3, 0, ballot(8, 3));
  run.accepted(3, 0, ballot(8, 3), entry(2));
  EXPECT_EQ(run.count("voting"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("was, or could still be, chosen at ballot"));
}

TEST(Voting, ALowerVoteThatNobodyCanJoinAnyMore) {
  EventScript run = told();
  run.promised(1, ballot(5));
  run.promised(2, ballot(5));
  run.accepted(1, 0, ballot(5), entry(1));
  run.promised(2, 0, ballot(8, 3));
  run.promised(3, 0, ballot(8, 3));
  run.accepted(3, 0, ballot(8, 3), entry(2));
  EXPECT_EQ(run.count("voting"), 0u);
}

TEST(Voting, AnotherValueThanTheChosenOneAboveItsBallot) {
  EventScript run = told();
  run.promised(1, ballot(5));
  run.promised(2, ballot(5));
  run.choose(0, entry(1), ballot(5));
  for (const std::uint8_t n : {1, 2, 3})
    run.promised(n, 0, ballot(8, 3));
  run.accepted(3, 0, ballot(8, 3), entry(1));
  EXPECT_EQ(run.count("voting"), 0u);
  run.accepted(3, 0, ballot(9, 3), entry(2));
  EXPECT_GE(run.count("voting"), 1u);
}

// Member 2 has promised ballot 3 for position 0 alone, and its later promise of ballot 8 for all
// positions does not override that.  So entry 1 can still be chosen, and the last vote is unsafe.
TEST(Voting, APromiseOfEverythingLeavesWhatWasPromisedOfAPosition) {
  EventScript run = told();
  run.promised(2, 0, ballot(3));
  run.promised(3, 0, ballot(3));
  run.accepted(3, 0, ballot(3), entry(1));
  run.promised(1, ballot(8));
  run.promised(2, ballot(8));
  run.accepted(1, 0, ballot(8), entry(2));
  EXPECT_GE(run.count("voting"), 1u);
}

TEST(Voting, WhatADirectoryHoldsIsPromisedWithoutBeingSaid) {
  EventScript run;
  run.promises_are_told();
  run.boot(1, {.promised = ballot(9)});
  run.boot(2, {.promised = ballot(9)});
  run.boot(3);
  run.accepted(1, 0, ballot(9), entry(1));
  EXPECT_EQ(run.count("voting"), 0u);
}

// If a member forgets a promise with its lost disk, it can vote at lower ballots again.  The log of
// Apache Mesos has this flaw (G2(a) in docs/internals/origins.md).
TEST(Voting, ANewDiskThatForgotAPromise) {
  for (const bool adopts : {false, true}) {
    EventScript run = told();
    run.promised(1, ballot(5));
    run.promised(3, ballot(5));
    run.accepted(1, 0, ballot(5), entry(1));
    run.wipe(3);
    run.boot(3, {.status = Status::kEmpty, .rounds = 0});
    EXPECT_EQ(run.count("voting"), 0u) << "it cannot vote yet";
    for (const std::uint8_t n : {1, 2})
      vouches(run, n, 3, 1);
    becomes_voting(run, 3, 1, adopts ? ballot(5) : Ballot{});
    EXPECT_EQ(run.count("voting"), adopts ? 0u : 1u);
  }
}

// Members that do not know that a voter has lost its disk go on counting the lost vote.  The log of
// Apache Mesos has this flaw (G2(b) in docs/internals/origins.md).
TEST(Voting, ALostVoteThatIsStillCounted) {
  for (const bool known : {false, true}) {
    EventScript run = told({{1}, {2}, {3}, {4}, {5}}, 3);
    for (const std::uint8_t n : {1, 2, 5})
      run.promised(n, ballot(5));
    run.accepted(1, 0, ballot(5), entry(1));
    run.accepted(5, 0, ballot(5), entry(1));
    run.wipe(5);
    run.boot(5, {.status = Status::kEmpty, .rounds = 0});
    for (const std::uint8_t n : {2, 3, 4})
      if (known) vouches(run, n, 5, 1);
    becomes_voting(run, 5, 1, ballot(5));
    for (const std::uint8_t n : {3, 4, 5})
      run.promised(n, ballot(8, 4));
    run.accepted(4, 0, ballot(8, 4), entry(2));
    // Unless member 2 knows that member 5 has lost its disk, it could still join the votes of
    // members 1 and 5 for entry 1.  The vote for entry 2 is then a violation.
    EXPECT_EQ(run.count("voting"), known ? 0u : 1u) << run.describe();
  }
}

// A member that recovers from a lost disk takes over what the others know about replaced disks.
// Here member 5 recovers with the help of member 3, which then loses its disk as well.
TEST(Voting, ANewDiskThatKnowsOfOthers) {
  for (const bool adopts : {false, true}) {
    EventScript run = told({{1}, {2}, {3}, {4}, {5}}, 3);
    for (const std::uint8_t n : {2, 3, 5})
      run.promised(n, ballot(5, 2));
    run.accepted(2, 0, ballot(5, 2), entry(1));
    run.accepted(5, 0, ballot(5, 2), entry(1));
    run.wipe(5);
    run.boot(5, {.status = Status::kEmpty, .rounds = 0});
    for (const std::uint8_t n : {1, 3, 4})
      vouches(run, n, 5, 1);
    becomes_voting(run, 5, 1, ballot(5, 2));
    run.wipe(3);
    run.boot(3, {.status = Status::kEmpty, .rounds = 0});
    for (const std::uint8_t n : {1, 4, 5})
      vouches(run, n, 3, 1);
    if (adopts) run.event(3, EventKind::kKnown, {5, 1, 1});
    becomes_voting(run, 3, 1, ballot(5, 2));
    for (const std::uint8_t n : {1, 4, 5})
      run.promised(n, ballot(8, 4));
    run.accepted(4, 0, ballot(8, 4), entry(2));
    // Unless member 3 learns again that member 5 has replaced its disk, it could still join the old
    // votes of members 2 and 5 for entry 1.  The vote for entry 2 is then a violation.
    EXPECT_EQ(run.count("voting"), adopts ? 0u : 1u) << run.describe();
  }
}

}  // namespace
}  // namespace holdfast::properties
