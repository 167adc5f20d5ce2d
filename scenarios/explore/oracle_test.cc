#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/events.h"

#include "scenarios/explore/log_node_factory.h"
#include "scenarios/explore/log_oracle.h"

namespace holdfast::scenarios {
namespace {

using explore::Observed;
using explore::Seen;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::uint64_t kAppend = static_cast<std::uint64_t>(ValueType::kAppend) << 8;
constexpr std::uint64_t kTruncate = static_cast<std::uint64_t>(ValueType::kTruncate) << 8;
constexpr std::uint64_t kNop = static_cast<std::uint64_t>(ValueType::kNop) << 8;
constexpr std::uint64_t kTombstone = 2 | static_cast<std::uint64_t>(ValueType::kNop) << 8;

class OracleTest : public testing::Test {
 protected:
  explicit OracleTest(std::uint32_t newcomers = 0) : oracle_(3 + newcomers, newcomers) {
    for (const std::uint32_t member : {1u, 2u, 3u})
      become_voting(member, 0, 0);
  }

  std::string become_voting(std::uint32_t member,
                            std::uint64_t incarnation,
                            std::uint64_t promised) {
    const auto voting = static_cast<std::uint64_t>(Status::kVoting);
    return say(member, EventKind::kStatus, {voting, incarnation, promised});
  }

  void wipe(std::uint32_t member) {
    tell({.node = member - 1, .life = 1, .what = Observed::What::kWipe, .seen = {}});
  }

  // Reports that `member` has stored the new incarnation of the member `of`.
  void vouch(std::uint32_t member, std::uint32_t of) {
    say(member, EventKind::kKnown, {of, 1, 0});
    say(member, EventKind::kVouched, {of, 1, 0});
  }

  // Passes one event to the oracle, and returns the violation that it reveals, or "".
  std::string say(std::uint32_t member, EventKind kind, std::vector<std::uint64_t> words) {
    return tell({.node = member - 1,
                 .life = 1,
                 .what = Observed::What::kStep,
                 .seen = {Seen{.kind = kind, .words = std::move(words), .bytes = {}}}});
  }

  std::string promise(std::uint32_t member, std::uint64_t ballot) {
    return say(member, EventKind::kPromised, {kNoPosition, ballot});
  }

  std::string vote(std::uint32_t member, std::uint64_t ballot, std::uint64_t value) {
    return say(member, EventKind::kAccepted, {1, ballot, kAppend, value});
  }

  std::string tell(const Observed& observed) {
    const explore::OracleState ruling = oracle_.judge(memory_, observed);
    memory_ = ruling.memory;
    return ruling.violation;
  }

  LogOracle oracle_;
  std::string memory_ = oracle_.start();
};

// Returns the id of the first operation of this kind, such as 0x100 for an append.
std::uint64_t op_of(LogOperation operation) {
  return static_cast<std::uint64_t>(operation) << 8;
}

class Retried : public OracleTest {
 protected:
  Retried() {
    say(1, EventKind::kAppendCalled, {op_of(LogOperation::kAppend), 7, 1, 1});
    for (const std::uint32_t member : {1u, 2u})
      vote(member, 5, 7);
    say(1, EventKind::kAppendCalled, {op_of(LogOperation::kRetry), 7, 1, 1});
  }

  std::string choose_again() {
    say(1, EventKind::kAccepted, {3, 5, kAppend, 7});
    return say(2, EventKind::kAccepted, {3, 5, kAppend, 7});
  }
};

TEST_F(Retried, WhatIsInTheLogIsNotChosenAgain) {
  EXPECT_THAT(choose_again(), HasSubstr("caused one append to be chosen twice, at 1 and at 3"));
}

TEST_F(Retried, WhatIsTruncatedMay) {
  for (const std::uint32_t member : {1u, 2u}) {
    say(member, EventKind::kAccepted, {0, 5, kNop, 6});
    say(member, EventKind::kAccepted, {2, 5, kTruncate, 9});
  }
  EXPECT_THAT(say(1, EventKind::kLearned, {2, kTruncate, 9, 2}), IsEmpty());
  EXPECT_THAT(choose_again(), IsEmpty());
}

// The client was told that its first call failed.  That stops holding once the client retries.
TEST_F(OracleTest, WhatFailedMayHappenOnceItIsTriedAgain) {
  say(1, EventKind::kAppendCalled, {op_of(LogOperation::kAppend), 7, 1, 1});
  const auto failed = static_cast<std::uint64_t>(Outcome::kFailed);
  EXPECT_THAT(say(1, EventKind::kAppendReturned, {op_of(LogOperation::kAppend), failed, 0}),
              IsEmpty());
  const std::string before = memory_;
  vote(1, 5, 7);
  EXPECT_THAT(vote(2, 5, 7), HasSubstr("a failed append to be chosen"));
  memory_ = before;
  say(1, EventKind::kAppendCalled, {op_of(LogOperation::kRetry), 7, 1, 1});
  vote(1, 5, 7);
  EXPECT_THAT(vote(2, 5, 7), IsEmpty());
}

TEST_F(OracleTest, WhoIsElectedCanReadWhatIsBelow) {
  const auto failed = static_cast<std::uint64_t>(Outcome::kFailed);
  EXPECT_THAT(say(1, EventKind::kReadReturned, {op_of(LogOperation::kRead), failed, 0, 1}),
              IsEmpty());
  EXPECT_THAT(say(1, EventKind::kReadReturned, {op_of(LogOperation::kElect), failed, 0, 1}),
              HasSubstr("election_completeness"));
}

TEST_F(OracleTest, UnlessThatIsTruncatedMeanwhile) {
  for (const std::uint32_t member : {1u, 2u}) {
    for (const std::uint64_t position : {0u, 1u})
      say(member, EventKind::kAccepted, {position, 5, kNop, 6});
    say(member, EventKind::kAccepted, {2, 5, kTruncate, 9});
  }
  EXPECT_THAT(say(1, EventKind::kLearned, {2, kTruncate, 9, 2}), IsEmpty());
  const auto failed = static_cast<std::uint64_t>(Outcome::kFailed);
  EXPECT_THAT(say(1, EventKind::kReadReturned, {op_of(LogOperation::kElect), failed, 0, 1}),
              IsEmpty());
  EXPECT_THAT(say(1, EventKind::kReadReturned, {op_of(LogOperation::kElect), failed, 2, 2}),
              HasSubstr("election_completeness"));
}

TEST_F(OracleTest, AVoteIsSafeOnceAQuorumHasPromised) {
  EXPECT_THAT(promise(1, 5), IsEmpty());
  EXPECT_THAT(vote(1, 5, 7), HasSubstr("could still be, chosen in a lower one"));
}

TEST_F(OracleTest, WhatIsChosenStays) {
  promise(1, 5);
  promise(2, 5);
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  EXPECT_THAT(vote(2, 5, 7), IsEmpty());
  promise(2, 6);
  promise(3, 6);
  EXPECT_THAT(vote(3, 6, 8), HasSubstr("after another one was chosen at 5"));
}

TEST_F(OracleTest, AVoteThatAnotherQuorumMayHaveChosenBinds) {
  promise(1, 5);
  promise(2, 5);
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  // Member 2 promises ballot 6 without having voted, so no value can be chosen at ballot 5.
  promise(2, 6);
  promise(3, 6);
  EXPECT_THAT(vote(3, 6, 8), IsEmpty());
  // Member 2 may vote for value 8 as well, because value 7 has only member 1's vote and cannot be
  // chosen.
  EXPECT_THAT(vote(2, 6, 8), IsEmpty());
}

TEST_F(OracleTest, NobodyVotesBelowItsPromise) {
  promise(1, 5);
  promise(2, 5);
  promise(2, 6);
  EXPECT_THAT(vote(2, 5, 7), HasSubstr("after it promised 6"));
}

TEST_F(OracleTest, ABallotHasOneValue) {
  promise(1, 5);
  promise(2, 5);
  promise(3, 5);
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  EXPECT_THAT(vote(3, 5, 8), HasSubstr("another value of position 1 at ballot 5"));
}

TEST_F(OracleTest, AVoteRaisesThePromise) {
  promise(1, 5);
  promise(2, 5);
  promise(3, 3);
  EXPECT_THAT(vote(3, 5, 7), IsEmpty());
  EXPECT_THAT(vote(3, 4, 7), HasSubstr("after it promised 5"));
}

TEST_F(OracleTest, PromisesAreKeptOverARestart) {
  promise(1, 5);
  const auto voting = static_cast<std::uint64_t>(Status::kVoting);
  EXPECT_THAT(say(1, EventKind::kRestored, {voting, 5, 0, kNoPosition, kNoPosition, 0, 0}),
              IsEmpty());
  EXPECT_THAT(say(1, EventKind::kRestored, {voting, 4, 0, kNoPosition, kNoPosition, 0, 0}),
              HasSubstr("restarted with promise 4, after it had reported 5"));
}

TEST_F(OracleTest, OnlyWhatIsChosenIsLearned) {
  promise(1, 5);
  promise(2, 5);
  vote(1, 5, 7);
  EXPECT_THAT(say(3, EventKind::kLearned, {1, kAppend | 1, 7, 0}),
              HasSubstr("learned at position 1 a value that no quorum accepted"));
}

TEST_F(OracleTest, TombstonesStandBelowAChosenTruncation) {
  for (const std::uint32_t member : {1u, 2u}) {
    promise(member, 5);
    for (const std::uint64_t position : {0u, 1u, 2u})
      say(member, EventKind::kAccepted, {position, 5, kNop, 6});
    say(member, EventKind::kAccepted, {4, 5, kTruncate, 9});
  }
  EXPECT_THAT(say(1, EventKind::kLearned, {4, kTruncate | 1, 9, 3}), IsEmpty());
  EXPECT_THAT(say(2, EventKind::kLearned, {2, kTombstone | 1, 0, 0}), IsEmpty());
  EXPECT_THAT(say(2, EventKind::kLearned, {3, kTombstone | 1, 0, 0}),
              HasSubstr("no TRUNCATE covers"));
}

TEST_F(OracleTest, ClientsAreToldTheTruth) {
  say(1, EventKind::kAppendCalled, {1, 7, 1, 1});
  const auto ok = static_cast<std::uint64_t>(Outcome::kOk);
  EXPECT_THAT(say(1, EventKind::kAppendReturned, {1, ok, 1}),
              HasSubstr("durability: member 1 acknowledged position 1"));
}

TEST_F(OracleTest, WhatFailedDoesNotHappen) {
  say(1, EventKind::kAppendCalled, {1, 7, 1, 1});
  const auto failed = static_cast<std::uint64_t>(Outcome::kFailed);
  EXPECT_THAT(say(1, EventKind::kAppendReturned, {1, failed, 0}), IsEmpty());
  promise(1, 5);
  promise(2, 5);
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  EXPECT_THAT(vote(2, 5, 7), HasSubstr("a failed append to be chosen at 1"));
}

TEST_F(OracleTest, ElectionsFindWhatWasAcknowledged) {
  promise(1, 5);
  promise(2, 5);
  say(1, EventKind::kAppendCalled, {1, 7, 1, 1});
  vote(1, 5, 7);
  vote(2, 5, 7);
  const auto ok = static_cast<std::uint64_t>(Outcome::kOk);
  EXPECT_THAT(say(1, EventKind::kAppendReturned, {1, ok, 1}), IsEmpty());
  say(3, EventKind::kElectCalled, {2});
  EXPECT_THAT(say(3, EventKind::kElectReturned, {2, ok, 0}),
              HasSubstr("was elected with end 0, while 1 had been acknowledged"));
}

// --- Lost disks.

TEST_F(OracleTest, AfterAWipeWhatIsChosenStaysAllTheSame) {
  promise(1, 5);
  promise(2, 5);
  vote(1, 5, 7);
  vote(2, 5, 7);
  wipe(2);
  EXPECT_THAT(vote(3, 6, 8), HasSubstr("after another one was chosen at 5"));
}

// A member that recovers from a lost disk must not forget its promises.  Mesos lets it forget them
// (gap G2(a) in docs/operate/mesos.md).
TEST_F(OracleTest, ANewDiskKeepsWhatTheOldOneHadPromised) {
  promise(1, 5);
  promise(3, 5);
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  wipe(3);
  vouch(1, 3);
  vouch(2, 3);
  const std::string before = memory_;
  EXPECT_THAT(become_voting(3, 1, 5), IsEmpty());
  memory_ = before;
  EXPECT_THAT(become_voting(3, 1, 4), HasSubstr("could overwrite the value accepted for"));
}

// Member 3 votes and loses its disk.  Until member 1 hears of the loss, it may still count that
// vote, so a vote for another value is unsafe (gap G2(b) in docs/operate/mesos.md).
TEST_F(OracleTest, ALostVoteCountsWithThoseWhoDoNotKnow) {
  promise(1, 5);
  promise(3, 5);
  EXPECT_THAT(vote(3, 5, 7), IsEmpty());
  wipe(3);
  vouch(2, 3);
  EXPECT_THAT(become_voting(3, 1, 5), IsEmpty());
  say(2, EventKind::kPromised, {1, 6});
  say(3, EventKind::kPromised, {1, 6});
  const std::string before = memory_;
  EXPECT_THAT(vote(2, 6, 8), HasSubstr("could still be, chosen in a lower one"));
  memory_ = before;
  vouch(1, 3);
  EXPECT_THAT(vote(2, 6, 8), IsEmpty());
}

// --- Changes of the members.

// Members 1, 2 and 3 are the founders, and machine 4 may join.
class Changing : public OracleTest {
 protected:
  static constexpr std::uint64_t kOneAndTwo = 0b0011;
  static constexpr std::uint64_t kAll = 0b1111;

  Changing() : OracleTest(1) {}

  void confirm(std::uint32_t member, std::uint64_t ballot) {
    EXPECT_THAT(say(member, EventKind::kSettled, {ballot, 0, 1}), IsEmpty());
  }

  // Tells the oracle that `member` has this member list.  `members` has member 1 at bit 0, and is
  // shifted because events have it at bit 1.
  std::string have_list(std::uint32_t member,
                        std::uint64_t version,
                        std::uint64_t members,
                        std::uint64_t digest = 1) {
    return say(member, EventKind::kMembersChanged, {version, digest, members << 1, 0, 0, 0});
  }

  void change(std::uint64_t members, const std::vector<std::uint32_t>& known_to) {
    for (const std::uint32_t member : {1u, 2u})
      confirm(member, 5);
    for (const std::uint32_t member : known_to) {
      EXPECT_THAT(have_list(member, 1, members), IsEmpty());
      EXPECT_THAT(say(member, EventKind::kMembersStored, {1}), IsEmpty());
    }
  }

  std::string count_quorum() { return say(1, EventKind::kChosen, {1, 5, kAppend, 7}); }
};

TEST_F(Changing, votes_are_counted_by_the_list_under_which_they_were_said) {
  for (const std::uint32_t member : {1u, 2u, 3u})
    promise(member, 5);
  const std::string before = memory_;
  for (const std::uint32_t member : {1u, 2u})
    EXPECT_THAT(vote(member, 5, 7), IsEmpty());
  EXPECT_THAT(count_quorum(), IsEmpty());
  memory_ = before;
  change(kAll, {1, 2, 3});
  for (const std::uint32_t member : {1u, 2u})
    EXPECT_THAT(vote(member, 5, 7), IsEmpty());
  EXPECT_THAT(count_quorum(), HasSubstr("counted a quorum at position 1 that does not exist"));
  EXPECT_THAT(vote(3, 5, 7), IsEmpty());
  EXPECT_THAT(count_quorum(), IsEmpty());
}

TEST_F(Changing, votes_under_two_lists_make_no_quorum) {
  for (const std::uint32_t member : {1u, 2u, 3u})
    promise(member, 5);
  EXPECT_THAT(vote(3, 5, 7), IsEmpty());
  change(kOneAndTwo, {1, 2});
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
  EXPECT_THAT(count_quorum(), HasSubstr("counted a quorum"));
}

TEST_F(Changing, who_has_a_newer_list_votes_under_that_only) {
  EXPECT_THAT(promise(1, 5), IsEmpty());
  const std::string before = memory_;
  EXPECT_THAT(vote(1, 5, 7), HasSubstr("could still be, chosen in a lower one"));
  memory_ = before;
  // Members 1 and 2 adopt the list {1, 2}.  No lower ballot can then choose a value: member 3 alone
  // is no quorum of the old list {1, 2, 3}, and member 2 alone is no quorum of the new one.
  change(kOneAndTwo, {1, 2});
  EXPECT_THAT(vote(1, 5, 7), IsEmpty());
}

TEST_F(Changing, a_list_takes_effect_after_a_quorum_has_confirmed) {
  confirm(1, 5);
  const std::string before = memory_;
  EXPECT_THAT(have_list(1, 1, kOneAndTwo), HasSubstr("written before a quorum confirmed"));
  memory_ = before;
  // Member 2 confirms under ballot 6 and member 1 under ballot 5, so they do not form a quorum.
  confirm(2, 6);
  EXPECT_THAT(have_list(1, 1, kOneAndTwo), HasSubstr("written before a quorum confirmed"));
  memory_ = before;
  confirm(2, 5);
  EXPECT_THAT(have_list(1, 1, kOneAndTwo), IsEmpty());
  // The quorum's confirmations allowed list 1 only.  List 2 needs new ones.
  EXPECT_THAT(have_list(1, 2, 0b0111), HasSubstr("written before a quorum confirmed"));
}

TEST_F(Changing, only_the_list_of_the_founding_needs_no_confirmation) {
  const std::string unused = memory_;
  EXPECT_THAT(have_list(1, 1, 0b0111), IsEmpty());
  memory_ = unused;
  promise(2, 5);
  EXPECT_THAT(have_list(1, 1, 0b0111), HasSubstr("written before a quorum confirmed"));
}

TEST_F(Changing, there_is_one_list_of_each_version) {
  change(kOneAndTwo, {1});
  EXPECT_THAT(have_list(2, 1, kAll, 2),
              HasSubstr("lists: member 2 has a member list of version 1 that differs"));
}

TEST_F(Changing, lists_that_follow_each_other_differ_by_one_member) {
  for (const std::uint32_t member : {1u, 2u})
    confirm(member, 5);
  EXPECT_THAT(have_list(1, 1, 0b0001), HasSubstr("differs from the one before it by more than"));
}

TEST_F(Changing, only_members_vote) {
  change(kOneAndTwo, {3});
  EXPECT_THAT(vote(3, 5, 7),
              HasSubstr("lists: member 3 votes under list 1, of which it is not a member"));
}

TEST_F(Changing, who_confirms_votes_in_no_lower_ballot_wherever_it_voted_before) {
  promise(1, 3);
  promise(2, 3);
  EXPECT_THAT(vote(2, 3, 7), IsEmpty());
  promise(1, 7);
  const std::string before = memory_;
  EXPECT_THAT(vote(1, 7, 8), HasSubstr("could still be, chosen in a lower one"));
  memory_ = before;
  // Member 3's promise of ballot 4 is not enough: members 2 and 3 could still choose a value in a
  // ballot below 7.
  promise(3, 4);
  const std::string promised = memory_;
  EXPECT_THAT(vote(1, 7, 8), HasSubstr("could still be, chosen in a lower one"));
  memory_ = promised;
  confirm(2, 7);
  EXPECT_THAT(vote(1, 7, 8), IsEmpty());
}

TEST_F(Changing, a_vote_that_a_restart_finds_is_none_under_the_newer_list) {
  promise(1, 3);
  promise(2, 3);
  EXPECT_THAT(vote(1, 3, 7), IsEmpty());
  change(kOneAndTwo, {1});
  const std::string before = memory_;
  EXPECT_THAT(say(1, EventKind::kRestoredAction, {1, 3, 3, kAppend, 7}), IsEmpty());
  EXPECT_EQ(memory_, before);
  EXPECT_THAT(say(1, EventKind::kRestoredAction, {1, 3, 3, kAppend, 8}),
              HasSubstr("accepted position 1 at ballot 3, after it promised 5"));
}

TEST_F(Changing, a_list_that_was_stored_is_there_after_a_restart) {
  change(kOneAndTwo, {1});
  const auto voting = static_cast<std::uint64_t>(Status::kVoting);
  const Seen restored{.kind = EventKind::kRestored,
                      .words = {voting, 0, 0, kNoPosition, kNoPosition, 0, 0},
                      .bytes = {}};
  const Seen list{
      .kind = EventKind::kMembersChanged, .words = {1, 1, kOneAndTwo << 1, 0, 0, 0}, .bytes = {}};
  Observed start{.node = 0, .life = 2, .what = Observed::What::kStep, .seen = {restored, list}};
  EXPECT_THAT(tell(start), IsEmpty());
  start.seen.pop_back();
  EXPECT_THAT(tell(start), HasSubstr("restarted with member list 0, after it had stored 1"));
  // Member 2 has not reported the list as stored, but finds it on its disk.
  start.node = 1;
  start.seen = {restored, list};
  EXPECT_THAT(tell(start), IsEmpty());
  start.seen.pop_back();
  EXPECT_THAT(tell(start), HasSubstr("restarted with member list 0, after it had stored 1"));
}

// --- Truncation.

class Truncated : public OracleTest {
 protected:
  // Makes NOPs chosen at positions 0 and 1.  The tests may put a TRUNCATE entry at position 2.
  void SetUp() override {
    for (const std::uint32_t member : {1u, 2u})
      promise(member, 5);
    for (const std::uint64_t position : {0u, 1u})
      choose(position, kNop, 6 + position);
  }

  void choose(std::uint64_t position, std::uint64_t flags, std::uint64_t value) {
    for (const std::uint32_t member : {1u, 2u})
      EXPECT_THAT(say(member, EventKind::kAccepted, {position, 5, flags, value}), IsEmpty());
  }

  std::string learn_truncate(std::uint64_t position, std::uint64_t to) {
    choose(position, kTruncate, 9);
    return say(1, EventKind::kLearned, {position, kTruncate, 9, to});
  }

  std::string restart(std::uint32_t member, std::uint64_t begin, std::uint64_t made_at) {
    const auto voting = static_cast<std::uint64_t>(Status::kVoting);
    return say(member, EventKind::kRestored, {voting, 5, begin, made_at, kNoPosition, 0, 0});
  }
};

TEST_F(Truncated, GoesNoFurtherThanWhatIsDecided) {
  EXPECT_THAT(learn_truncate(2, 3), HasSubstr("learned a TRUNCATE to 3 at 2, while 2 is not"));
  EXPECT_THAT(learn_truncate(4, 4), HasSubstr("while 3 is not decided"));
}

TEST_F(Truncated, BeginIsMovedByWhatIsChosenAndNotBack) {
  EXPECT_THAT(say(1, EventKind::kBegin, {1, 2}), HasSubstr("which no chosen TRUNCATE allows"));
  EXPECT_THAT(learn_truncate(2, 2), IsEmpty());
  EXPECT_THAT(say(1, EventKind::kBegin, {2, 2}), IsEmpty());
  EXPECT_THAT(say(1, EventKind::kBegin, {1, 2}), HasSubstr("moved begin back to 1, from 2"));
}

TEST_F(Truncated, BeginStaysOverRestarts) {
  learn_truncate(2, 2);
  say(1, EventKind::kBegin, {2, 2});
  EXPECT_THAT(restart(1, 2, 2), IsEmpty());
  EXPECT_THAT(restart(1, 1, 2), HasSubstr("restarted with begin 1, after it had reported 2"));
  wipe(1);
  EXPECT_THAT(restart(1, 0, kNoPosition), IsEmpty());
}

// A member may restart with a log that begins where a chosen TRUNCATE says, even if a power failure
// kept it from telling the oracle that it had learned that entry.
TEST_F(Truncated, WhatARestartBringsOfAChosenTruncateHolds) {
  choose(2, kTruncate, 9);
  EXPECT_THAT(restart(1, 2, 2), IsEmpty());
  EXPECT_THAT(say(3, EventKind::kLearned, {1, kTombstone, 0, 0}), IsEmpty());
  EXPECT_THAT(say(3, EventKind::kBegin, {2, 2}), IsEmpty());
}

TEST_F(Truncated, NothingIsStoredBelowBegin) {
  learn_truncate(2, 2);
  say(1, EventKind::kBegin, {2, 2});
  EXPECT_THAT(say(1, EventKind::kLearned, {1, kNop, 7, 0}),
              HasSubstr("stored position 1, though its log begins at 2"));
  EXPECT_THAT(say(1, EventKind::kAccepted, {1, 5, kNop, 7}), HasSubstr("stored position 1"));
  EXPECT_THAT(say(1, EventKind::kLearned, {1, kTombstone, 0, 0}), IsEmpty());
  EXPECT_THAT(say(1, EventKind::kLearned, {0, kTombstone, 0, 0}), HasSubstr("stored position 0"));
}

// --- Incarnations that a member has confirmed.

TEST_F(OracleTest, WhatWasVouchedForIsThereAfterARestart) {
  vouch(1, 3);
  const auto voting = static_cast<std::uint64_t>(Status::kVoting);
  const Seen restored{.kind = EventKind::kRestored,
                      .words = {voting, 0, 0, kNoPosition, kNoPosition, 0, 0},
                      .bytes = {}};
  const Seen known{.kind = EventKind::kKnown, .words = {3, 1, 0}, .bytes = {}};
  Observed start{.node = 0, .life = 2, .what = Observed::What::kStep, .seen = {restored, known}};
  EXPECT_THAT(tell(start), IsEmpty());
  start.seen.pop_back();
  EXPECT_THAT(tell(start), HasSubstr("restarted without incarnation 1 of member 3"));
}

TEST_F(OracleTest, RoundsThatOthersHaveHeardOfStayReserved) {
  const auto voting = static_cast<std::uint64_t>(Status::kVoting);
  const auto restart = [&](std::uint64_t rounds, std::uint64_t incarnation) {
    return say(
        1, EventKind::kRestored, {voting, 0, 0, kNoPosition, kNoPosition, rounds, incarnation});
  };
  promise(2, Ballot::of(3, 0, NodeId{1}).value);
  EXPECT_THAT(restart(16, 0), IsEmpty());
  EXPECT_THAT(restart(3, 0), IsEmpty());
  EXPECT_THAT(restart(2, 0), HasSubstr("rounds reserved up to 2, after it had used round 3"));
  // Rounds that an earlier incarnation or another member has used do not count.
  EXPECT_THAT(restart(2, 1), IsEmpty());
  promise(3, Ballot::of(7, 0, NodeId{2}).value);
  EXPECT_THAT(restart(3, 0), IsEmpty());
}

// --- Reads.

class Reads : public OracleTest {
 protected:
  // Position 1 is an append, 2 a NOP, and 3 is undecided.
  void SetUp() override {
    for (const std::uint32_t member : {1u, 2u}) {
      promise(member, 5);
      say(member, EventKind::kAccepted, {1, 5, kAppend, 7});
      say(member, EventKind::kAccepted, {2, 5, kNop, 8});
    }
  }

  std::string read(std::uint64_t from,
                   std::uint64_t to,
                   const std::vector<std::pair<std::uint64_t, std::uint64_t>>& entries) {
    Observed observed{.node = 2, .life = 1, .what = Observed::What::kStep, .seen = {}};
    for (const auto& [position, digest] : entries) {
      observed.seen.push_back(
          {.kind = EventKind::kReadEntry, .words = {9, position, digest}, .bytes = {}});
    }
    observed.seen.push_back(
        {.kind = EventKind::kReadReturned, .words = {9, 0, from, to}, .bytes = {}});
    return tell(observed);
  }
};

TEST_F(Reads, HaveEveryEntryThatIsChosen) {
  EXPECT_THAT(read(1, 2, {{1, 7}}), IsEmpty());
  EXPECT_THAT(read(2, 2, {}), IsEmpty());
  EXPECT_THAT(read(1, 2, {}), HasSubstr("read at position 1 a value other than the chosen one"));
  EXPECT_THAT(read(1, 2, {{1, 8}}),
              HasSubstr("read at position 1 a value other than the chosen one"));
}

TEST_F(Reads, HaveNothingElse) {
  EXPECT_THAT(read(1, 2, {{1, 7}, {2, 8}}),
              HasSubstr("read at position 2 an entry, although the chosen value is not an append"));
  EXPECT_THAT(read(1, 3, {{1, 7}}), HasSubstr("read over position 3, where nothing is chosen"));
}

TEST_F(Reads, OfABarrierHaveWhatWasAcknowledged) {
  say(1, EventKind::kAppendCalled, {1, 7, 1, 1});
  say(1, EventKind::kAppendReturned, {1, 0, 1});
  EXPECT_THAT(say(3, EventKind::kBarrierCalled, {2}), IsEmpty());
  EXPECT_THAT(say(3, EventKind::kBarrierReturned, {2, 0, 1}), IsEmpty());
  say(3, EventKind::kBarrierCalled, {3});
  EXPECT_THAT(say(3, EventKind::kBarrierReturned, {3, 0, 0}), HasSubstr("barrier with end 0"));
  say(3, EventKind::kBarrierCalled, {4});
  EXPECT_THAT(say(3, EventKind::kBarrierReturned, {4, 0, kNoPosition}), HasSubstr("end none"));
  say(3, EventKind::kBarrierCalled, {5});
  EXPECT_THAT(say(3, EventKind::kBarrierReturned, {5, 1, kNoPosition}), IsEmpty());
}

}  // namespace
}  // namespace holdfast::scenarios
