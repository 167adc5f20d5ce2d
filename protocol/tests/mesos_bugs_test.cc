// Tests that holdfast lacks those bugs of the Apache Mesos log that no other test covers.  Each
// test's name begins with a label for its bug.  These are fixed in Mesos, by the given commit or
// issue: B1 (f1f565c7f), B5 (3e3318892), B6 (MESOS-736), B7 (ba1d67c7f), B8 (MESOS-984), B13
// (MESOS-1231), B17 (MESOS-3280), B21 (MESOS-5626), B36 (f556a55f0).  Mesos still has H5 and H12.

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using test::ClusterOptions;
using test::Fate;
using test::idle;
using test::Rule;
using test::SentMessage;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Status status(Cluster& cluster, std::uint8_t id) {
  return cluster.image(id).metadata().status;
}

bool becomes_voter(Cluster& cluster, std::uint8_t id) {
  return cluster.run_until([&] { return status(cluster, id) == Status::kVoting; });
}

// Returns options for a cluster whose members start with empty directories, and initialise the log
// by themselves.
ClusterOptions blank(std::uint8_t members = 3) {
  ClusterOptions options{.members = members, .change = [](NodeOptions& node) {
                           node.auto_initialise = AutoInitialise::kOn;
                         }};
  for (std::uint8_t id = 1; id <= members; ++id)
    options.empty.push_back(id);
  return options;
}

// In Mesos, unwritten positions still counted as missing after a TRUNCATE had removed them.
TEST(MesosBugs, B1NothingBelowALearnedTruncateIsMissing) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  idle(cluster);
  cluster.rule = [](const SentMessage& m) {
    const auto* write = m.as<WriteRequest>();
    const bool missed = m.to.value == 3 && ((write && write->position < Position{6}) ||
                                            m.as<FetchReply>() || m.as<Learned>());
    return missed ? Fate::kDrop : Fate::kDeliver;
  };
  for (const char* entry : {"1", "2", "3", "4", "5"})
    ASSERT_EQ(cluster.append(1, entry).outcome, Outcome::kOk);
  ASSERT_EQ(cluster.truncate(1, Position{6}).position, Position{6});
  idle(cluster);
  EXPECT_EQ(cluster.image(3).begin().position, Position{6});
  EXPECT_THAT(cluster.image(3).missing(Position{}, Position{6}, 10), IsEmpty());
  int asked = 0;
  cluster.rule = [&](const SentMessage& m) {
    const auto* promise = m.as<PromiseRequest>();
    asked += promise && promise->position;
    return Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.elect(3).ok());
  EXPECT_EQ(asked, 0) << "there is nothing to fill";
}

// In Mesos, a proposer that started before enough members were up waited forever.
TEST(MesosBugs, B5AnElectionBegunAloneSucceedsOnceTheOthersAreThere) {
  Cluster cluster;
  cluster.crash(2);
  cluster.crash(3);
  const auto elected = cluster.start_elect(1);
  cluster.run_for(Duration::milliseconds(700));
  EXPECT_FALSE(elected->has_value());
  cluster.boot(2);
  EXPECT_TRUE(cluster.wait(elected).ok());
  EXPECT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
}

// In Mesos a coordinator whose own replica was not among the members aborted.
TEST(MesosBugs, B13AMemberThatIsNotInItsOwnListIsToldSo) {
  NodeOptions options;
  options.membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}});
  options.self = NodeId{4};
  EXPECT_THAT(options.invalid(), HasSubstr("member 4 is not in the member list"));
}

// In Mesos, a quorum of IGNORED replies aborted a process that was filling a position.  Here that
// happens during an election.
TEST(MesosBugs, B36AnElectionWhoseVotersLoseTheirDisksFails) {
  Cluster cluster;
  cluster.rule = [](const SentMessage& m) {
    const auto* promise = m.as<PromiseRequest>();
    return promise && promise->position ? Fate::kHold : Fate::kDeliver;
  };
  const auto elected = cluster.start_elect(1);
  cluster.run_for(Duration::milliseconds(20));
  ASSERT_FALSE(cluster.held.empty()) << "it fills position 0";
  cluster.wipe(2);
  cluster.wipe(3);
  cluster.rule = {};
  cluster.release();
  EXPECT_EQ(cluster.wait(elected).failure, Failure::kDeadline);
  EXPECT_TRUE(cluster.reached(Point::kNonVoterAsked));
  EXPECT_TRUE(cluster.up(1));
  EXPECT_FALSE(cluster.member(1).stopped);
}

// In Mesos, a quorum of IGNORED replies also aborted a process that was appending.
TEST(MesosBugs, H5AnAppendWhoseVotersLoseTheirDisksIsUnknown) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  cluster.wipe(2);
  cluster.wipe(3);
  cluster.run_for(Duration::milliseconds(5));
  const WriteResult lost = cluster.append(1, "b");
  EXPECT_EQ(lost.outcome, Outcome::kUnknown);
  EXPECT_EQ(lost.failure, Failure::kTooFewVoters);
  EXPECT_FALSE(cluster.member(1).stopped);
  EXPECT_THAT(cluster.texts(1, 1, 1), ElementsAre("a"));
}

// ---- lost disks, and the first start of a log

// In Mesos, before MESOS-736, a member that came back with an empty disk voted at once.
TEST(MesosBugs, B6AMemberThatLostItsDiskDoesNotVoteBeforeItHasRecovered) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  cluster.rule = [](const SentMessage& m) {
    return m.to.value == 3 && m.as<FetchReply>() ? Fate::kHold : Fate::kDeliver;
  };
  cluster.wipe(3);
  cluster.run_for(Duration::milliseconds(50));
  ASSERT_EQ(status(cluster, 3), Status::kRecovering);
  const int votes = cluster.trace.count(NodeId{3}, EventKind::kAccepted);
  cluster.crash(2);
  const auto alone = cluster.start_append(1, "b");
  cluster.run_for(Duration::seconds(5));
  EXPECT_FALSE(alone->has_value() && (*alone)->outcome == Outcome::kOk) << "one of three votes";
  EXPECT_EQ(cluster.trace.count(NodeId{3}, EventKind::kAccepted), votes);
  cluster.boot(2);
  cluster.rule = {};
  cluster.release();
  ASSERT_TRUE(becomes_voter(cluster, 3));
  cluster.crash(2);
  ASSERT_TRUE(cluster.elect(1).ok());
  EXPECT_EQ(cluster.append(1, "c").outcome, Outcome::kOk) << "now it counts";
}

// Both other members have voted for position 2, neither has learned it, and there is no
// coordinator.  So a recovering member has to run a ballot there.
void leave_a_vote_unlearned(Cluster& cluster) {
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  cluster.rule = [](const SentMessage& m) {
    return m.as<WriteReply>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.start_append(1, "b");
  cluster.run_for(Duration::milliseconds(10));
  cluster.restart(1);
  cluster.rule = {};
}

// In Mesos, one lost message left a recovery waiting forever.  This test loses each message to and
// from the recovering member in turn.
TEST(MesosBugs, B7OneLostMessageDoesNotKeepAMemberFromRecovering) {
  int messages = 0;
  for (int lost = 0; lost <= messages; ++lost) {
    Cluster cluster;
    leave_a_vote_unlearned(cluster);
    int passed = 0;
    cluster.rule = [&](const SentMessage& m) {
      if (m.from.value != 3 && m.to.value != 3) return Fate::kDeliver;
      return ++passed == lost ? Fate::kDrop : Fate::kDeliver;
    };
    cluster.wipe(3);
    ASSERT_TRUE(becomes_voter(cluster, 3)) << "without message " << lost;
    EXPECT_TRUE(cluster.reached(Point::kRecoveryBallots));
    EXPECT_THAT(cluster.texts(3, 2, 2), ElementsAre("b")) << "without message " << lost;
    EXPECT_THAT(cluster.trace.disagreements, IsEmpty()) << "without message " << lost;
    if (lost == 0) messages = passed;
  }
  EXPECT_GT(messages, 20);
}

// Drops the status replies to all members that are initialising a new log (STARTING) except
// `alone`, so that `alone` is the first to vote.
Rule only_one_starts(Cluster& cluster, std::uint8_t alone) {
  return [&cluster, alone](const SentMessage& m) {
    const bool late = m.to.value != alone && m.as<RecoverReply>() && cluster.up(m.to.value) &&
                      status(cluster, m.to.value) == Status::kStarting;
    return late ? Fate::kDrop : Fate::kDeliver;
  };
}

// A new log starts when all members are seen to have empty disks.  In Mesos, the first member that
// began to vote kept the slower ones from ever seeing that.
TEST(MesosBugs, B8BlankMembersThatBootOneAfterTheOtherStart) {
  Cluster cluster(blank());
  for (const std::uint8_t id : {1, 2, 3}) {
    cluster.crash(id);
    cluster.member(id).image = test::ToyImage();
  }
  for (const std::uint8_t id : {1, 2}) {
    cluster.boot(id);
    cluster.run_for(Duration::seconds(30));
    EXPECT_EQ(status(cluster, id), Status::kEmpty) << "it takes all three";
  }
  cluster.rule = only_one_starts(cluster, 1);
  cluster.boot(3);
  ASSERT_TRUE(becomes_voter(cluster, 1));
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(status(cluster, 2), Status::kStarting);
  EXPECT_EQ(status(cluster, 3), Status::kStarting);
  cluster.rule = {};
  ASSERT_TRUE(becomes_voter(cluster, 2));
  ASSERT_TRUE(becomes_voter(cluster, 3));
  ASSERT_TRUE(cluster.elect(3).ok());
  EXPECT_EQ(cluster.append(3, "a").outcome, Outcome::kOk);
}

// In Mesos, members that did not vote yet sent no reply, so an election waited until the master
// gave up.  Here the election fails at once, and does not delay the next one.
TEST(MesosBugs, B17AnElectionWhileOthersDoNotVoteYetIsToldSoAtOnce) {
  Cluster cluster(blank());
  cluster.rule = only_one_starts(cluster, 1);
  ASSERT_TRUE(becomes_voter(cluster, 1));
  const Instant asked = cluster.now();
  EXPECT_EQ(cluster.elect(1).failure, Failure::kTooFewVoters);
  // The first request only brings the others the list of members, so it is repeated once.
  EXPECT_LT(cluster.now() - asked, NodeOptions().resend_min * 2) << "no deadline has to end";
  cluster.rule = {};
  ASSERT_TRUE(becomes_voter(cluster, 2));
  EXPECT_TRUE(cluster.elect(1).ok());
  EXPECT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
}

// In Mesos, a cancelled recovery might never end.  Here a recovery must end when its member stops,
// at whichever step that happens.
TEST(MesosBugs, B21ARecoveryEndsWithItsMemberAtEveryStep) {
  bool recovered = false;
  for (int steps = 0; !recovered; ++steps) {
    Cluster cluster;
    leave_a_vote_unlearned(cluster);
    cluster.wipe(3);
    for (int i = 0; i < steps && !recovered; ++i) {
      ASSERT_TRUE(cluster.step());
      recovered = status(cluster, 3) == Status::kVoting;
    }
    cluster.crash(3);
    EXPECT_FALSE(cluster.up(3));
    cluster.boot(3);
    ASSERT_TRUE(becomes_voter(cluster, 3)) << "stopped after " << steps << " steps";
    EXPECT_THAT(cluster.texts(3, 2, 2), ElementsAre("b"));
  }
}

// In Mesos, 2q - 1 members with empty disks (q is the quorum size) began a new log, although a
// member with the old log was only down.
TEST(MesosBugs, H12BlankMembersDoNotBeginALogWhileAnotherIsDown) {
  ClusterOptions options = blank();
  options.empty = {};
  Cluster cluster(options);
  ASSERT_TRUE(cluster.elect(1).ok());
  for (const char* entry : {"a", "makes durable that a is learned"})
    ASSERT_EQ(cluster.append(1, entry).outcome, Outcome::kOk);
  cluster.crash(1);
  cluster.wipe(2);
  cluster.wipe(3);
  cluster.run_for(Duration::seconds(60));
  for (const std::uint8_t id : {2, 3})
    EXPECT_EQ(status(cluster, id), Status::kEmpty) << +id;
  cluster.boot(1);
  cluster.run_for(Duration::seconds(60));
  for (const std::uint8_t id : {2, 3}) {
    EXPECT_EQ(status(cluster, id), Status::kEmpty) << "one voter of three brings nobody back";
    EXPECT_EQ(cluster.node(id).recovery().wait, RecoveryReport::Wait::kVoters) << +id;
  }
  EXPECT_THAT(cluster.texts(1, 1, 1), ElementsAre("a")) << "what it has learned is not lost";
}

}  // namespace
}  // namespace holdfast
