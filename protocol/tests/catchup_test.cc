#include "protocol/paxos/catchup.h"

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/env/lowered_limits.h"

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using test::Fate;
using test::idle;
using test::SentMessage;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Kind = ReadError::Kind;

// In these tests member 3 is down while member 1 writes `n` entries at the positions 1 to n.
class CatchUpTest : public ::testing::Test {
 protected:
  static void write_without_three(Cluster& cluster, int n) {
    ASSERT_TRUE(cluster.elect(1).ok());
    cluster.run_for(Duration::milliseconds(20));
    cluster.crash(3);
    std::vector<test::Later<WriteResult>> all;
    for (int i = 1; i <= n; ++i)
      all.push_back(cluster.start_append(1, std::to_string(i)));
    for (auto& later : all)
      ASSERT_EQ(cluster.wait(later).outcome, Outcome::kOk);
  }

  static void agree(const Cluster& cluster) { EXPECT_THAT(cluster.trace.disagreements, IsEmpty()); }
};

TEST_F(CatchUpTest, AMemberThatSleptLearnsByAskingWithoutABallot) {
  Cluster cluster;
  write_without_three(cluster, 5);
  int ballots = 0;
  cluster.rule = [&](const SentMessage& m) {
    ballots += m.as<PromiseRequest>() != nullptr || (m.as<WriteRequest>() && m.from.value != 1);
    return Fate::kDeliver;
  };
  cluster.boot(3);
  idle(cluster);
  EXPECT_THAT(cluster.texts(3, 0, 5), ElementsAre("1", "2", "3", "4", "5"));
  EXPECT_EQ(ballots, 0);
  EXPECT_TRUE(cluster.reached(Point::kFetchLearns));
  agree(cluster);
}

TEST_F(CatchUpTest, ALongOnePausesOnlyWhileClientsAppend) {
  constexpr Duration kPause = Duration::milliseconds(50);
  for (const bool is_busy : {false, true}) {
    Cluster cluster({.change = [kPause](NodeOptions& options) {
      options.fetch_positions_max = 8;
      options.fetches_in_flight = 1;
      options.fetch_pause = kPause;
    }});
    write_without_three(cluster, 2000);
    cluster.boot(3);
    const Instant began = cluster.now();
    // Member 3 needs 200 fetches of 8 positions each to reach position 1600.
    while (cluster.image(3).first_missing({}) < Position{1600}) {
      ASSERT_TRUE(!is_busy || cluster.append(1, "more").ok());
      cluster.run_for(kPause);
    }
    const Duration took = cluster.now() - began;
    EXPECT_TRUE(is_busy ? took > kPause * 190 : took < kPause * 50) << is_busy << " " << took.ns();
  }
}

TEST_F(CatchUpTest, ALongOneDoesNotKeepAskingAMemberThatIsDown) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.window = 2;
    options.fetch_positions_max = 8;
    options.fetches_in_flight = 1;
  }});
  write_without_three(cluster, 400);
  int wasted = 0;
  cluster.rule = [&](const SentMessage& m) {
    wasted += m.as<FetchRequest>() != nullptr && m.to.value == 2;
    return m.to.value == 2 ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.boot(3);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.image(3).learned({400}); }));
  EXPECT_LE(wasted, 4) << "in 50 rounds";
}

TEST_F(CatchUpTest, AnAnswerThatIsCutShortDoesNotWaitForAMemberThatIsDown) {
  Cluster cluster({.change = [](NodeOptions& options) { options.fetch_bytes_max = 1; }});
  write_without_three(cluster, 8);
  cluster.run_for(Duration::milliseconds(20));
  cluster.crash(2);
  cluster.boot(3);
  cluster.run_for(Duration::seconds(3));
  EXPECT_THAT(cluster.texts(3, 0, 8), SizeIs(8));
  EXPECT_FALSE(cluster.reached(Point::kFetchUnanswered));
}

TEST_F(CatchUpTest, AVotingMemberWritesWhatItFetchesInPieces) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.fetch_positions_max = 4;
    options.fetched_apart_bytes = 800;
  }});
  constexpr std::uint64_t kEntries = 40;
  write_without_three(cluster, kEntries);
  cluster.boot(3);
  idle(cluster);
  // The fetched entries that did not fill a batch of their own are written with the next vote.
  ASSERT_EQ(cluster.append(1, "last").outcome, Outcome::kOk);
  idle(cluster);
  const test::ToyImage& stored = cluster.member(3).image;
  EXPECT_GE(std::ranges::count(stored.batches, true, &WriteBatch::apart), 2);
  for (std::uint64_t p = 1; p <= kEntries; ++p)
    EXPECT_TRUE(stored.records.contains(Position{p})) << p;
  agree(cluster);
}

// Fetched entries wait in a separate buffer until that is full.  An entry that arrives unasked
// bypasses the buffer, because no further one may ever come to fill it.
TEST_F(CatchUpTest, WhatAVotingMemberIsToldWithoutAskingGoesWithItsNextVote) {
  Cluster cluster({.change = [](NodeOptions& options) { options.fetched_apart_bytes = 1 << 20; }});
  // The election decides position 0, and member 3 hears only the Learned message for it.
  cluster.rule = test::drop([](const SentMessage& m) {
    return m.as<FetchRequest>() || (m.to.value == 3 && !m.as<Learned>() && !test::is_recall(m));
  });
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.run_until([&] { return cluster.image(3).learned({0}); }));
  const auto& records = cluster.member(3).image.records;
  EXPECT_FALSE(records.contains(Position{0}));
  cluster.rule = test::drop([](const SentMessage& m) { return m.as<FetchRequest>() != nullptr; });
  ASSERT_TRUE(cluster.append(1, "a").ok());
  cluster.run_for(Duration::milliseconds(10));
  EXPECT_TRUE(records.contains(Position{1}));
  EXPECT_TRUE(records.contains(Position{0}));
}

TEST_F(CatchUpTest, TheOneMemberThatKnowsMayAlwaysBeTheSlowest) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.run_for(Duration::milliseconds(20));
  // Members 2 and 3 restart with their votes for position 0 on disk, but without having stored that
  // it is learned.
  for (std::uint8_t id = 2; id <= 3; ++id) {
    cluster.crash(id);
    cluster.member(id).image.records.at(Position{0}).learned = false;
    cluster.boot(id);
  }
  ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  for (int i = 0; i < 40; ++i)
    ASSERT_EQ(cluster.append(1, "b").outcome, Outcome::kOk);
  ASSERT_TRUE(cluster.image(1).on_disk_only(Position{0}))
      << "1 answers after a read, 2 and 3 at once";
  idle(cluster);
  EXPECT_EQ(cluster.image(2).first_missing({}), Position{42});
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{42});
  agree(cluster);
}

// Quick empty replies must not shorten the timeout, or each fetch would expire before the members
// that have the range can answer (scenarios/regress/12_who_has_nothing_answers_first.plan).
TEST_F(CatchUpTest, WhoHasNothingDoesNotSayHowLongTheOthersTake) {
  Cluster cluster({.members = 5, .window = 64});
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.run_for(Duration::milliseconds(20));
  cluster.crash(4);
  cluster.crash(5);
  for (int i = 0; i < 40; ++i)
    ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  // Member 4 has no entries, and tells member 5 so at once.  The replies of members 1, 2 and 3 take
  // three times the initial timeout of a fetch.
  const Duration slow = cluster.member(5).options.resend_min * 3;
  cluster.rule = [&](const SentMessage& m) {
    if (m.to.value == 4 && !m.as<FetchRequest>()) return Fate::kDrop;
    if (m.to.value != 5 || m.from.value == 4 || !m.as<FetchReply>()) return Fate::kDeliver;
    cluster.deliver(m.to, m.frame, slow);
    return Fate::kDrop;
  };
  cluster.boot(4);
  cluster.boot(5);
  cluster.run_for(Duration::seconds(5));
  EXPECT_EQ(cluster.image(4).first_missing({}), Position{1});
  EXPECT_EQ(cluster.image(5).first_missing({}), Position{41});
  agree(cluster);
}

LimitValues few_lazy_positions() {
  LimitValues limits{};
  limits.at(static_cast<std::size_t>(Limit::kLazyPositions)) = 256;
  return limits;
}

TEST_F(CatchUpTest, ALongGapIsFetchedInRangesAndBecomesDurableOnTheWay) {
  const LoweredLimits limits(few_lazy_positions());
  Cluster cluster({.window = 64, .change = [](NodeOptions& o) { o.fetch_positions_max = 32; }});
  write_without_three(cluster, 1000);
  cluster.boot(3);
  idle(cluster);
  EXPECT_THAT(*cluster.read(3, 0, 1000), SizeIs(1000));
  EXPECT_GT(cluster.member(3).image.records.size(), 500u)
      << "marks start a commit once there are many";
  cluster.restart(3);
  EXPECT_GT(cluster.image(3).first_missing({}).value, 500u);
  agree(cluster);
}

TEST_F(CatchUpTest, AStalledDiskHoldsTheCatchUpBack) {
  const LoweredLimits limits(few_lazy_positions());
  Cluster cluster({.window = 64, .change = [](NodeOptions& o) { o.fetch_positions_max = 32; }});
  write_without_three(cluster, 2000);
  cluster.boot(3);
  cluster.run_for(Duration::milliseconds(5));
  cluster.hold_disk(3);
  idle(cluster);
  EXPECT_LT(cluster.image(3).first_missing({}).value, 1000u);
  cluster.free_disk(3);
  idle(cluster);
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{2001});
}

TEST_F(CatchUpTest, AnAnswerIsCutAtItsSizeBound) {
  Cluster cluster({.change = [](NodeOptions& o) { o.fetch_bytes_max = 3; }});
  write_without_three(cluster, 9);
  cluster.boot(3);
  idle(cluster);
  EXPECT_TRUE(cluster.reached(Point::kFetchCut));
  EXPECT_THAT(*cluster.read(3, 0, 9), SizeIs(9));
}

TEST_F(CatchUpTest, ATruncatedPrefixIsSkippedInOneStepWithOneTombstone) {
  Cluster cluster;
  write_without_three(cluster, 500);
  ASSERT_EQ(cluster.truncate(1, Position{490}).position, Position{501});
  idle(cluster);
  cluster.boot(3);
  idle(cluster);
  EXPECT_TRUE(cluster.reached(Point::kFetchTombstone));
  EXPECT_EQ(cluster.image(3).begin(), (Begin{Position{490}, Position{501}}));
  int tombstones = 0;
  std::size_t below = 0;
  for (const WriteBatch& batch : cluster.member(3).image.batches) {
    for (const Action& action : batch.records()) {
      tombstones += action.value && action.value->tombstone;
      below += action.position < Position{489} && action.position > Position{0};
    }
  }
  EXPECT_EQ(tombstones, 1);
  EXPECT_EQ(below, 0u);
  EXPECT_THAT(*cluster.read(3, 490, 501), SizeIs(11));
  cluster.restart(3);
  EXPECT_EQ(cluster.image(3).begin().position, Position{490}) << "the tombstone says so";
  agree(cluster);
}

TEST_F(CatchUpTest, BeginMayBeOnePastTheEnd) {
  Cluster cluster({.change = [](NodeOptions& o) { o.witness_deadline = Duration::seconds(1); }});
  write_without_three(cluster, 3);
  ASSERT_EQ(cluster.truncate(1, Position{4}).position, Position{4});
  idle(cluster);
  // Member 3 hears that the log was truncated, but gets none of the positions that remain.
  cluster.rule = [](const SentMessage& m) {
    const auto* reply = m.as<FetchReply>();
    return reply && reply->from >= Position{4} ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.boot(3);
  cluster.run_for(Duration::milliseconds(900));
  EXPECT_EQ(cluster.image(3).begin().position, Position{4});
  EXPECT_EQ(cluster.image(3).end(), Position{3});
  EXPECT_TRUE(cluster.reached(Point::kBeginPastEnd));
  EXPECT_EQ(cluster.read(3, 4, 4).error().kind, Kind::kPastEnd);
  cluster.restart(3);
  EXPECT_EQ(cluster.image(3).begin().position, Position{4});
  EXPECT_EQ(cluster.image(3).end(), Position{3});
  cluster.rule = {};
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).is_ready(); }));
  ASSERT_TRUE(cluster.elect(3).ok());
  EXPECT_EQ(cluster.append(3, "x").position, Position{5});
  agree(cluster);
}

TEST_F(CatchUpTest, PaxosRunsWhereNobodyHasLearned) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.run_for(Duration::milliseconds(20));
  // All members vote for the entry, but only the coordinator learns that it is chosen.
  cluster.rule = [](const SentMessage& m) {
    return m.as<ChosenNotice>() ? Fate::kDrop : Fate::kDeliver;
  };
  ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  cluster.crash(1);
  cluster.rule = {};
  ASSERT_TRUE(cluster.elect(2).ok());
  EXPECT_TRUE(cluster.reached(Point::kFillAdopts));
  EXPECT_THAT(cluster.texts(2, 0, 1), ElementsAre("a"));
  agree(cluster);
}

TEST_F(CatchUpTest, AnElectionFillsALongRangeAlthoughAMemberIsDown) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.window = options.self.value == 1 ? 64 : 2;
    options.recovery_deadline = options.election_deadline * 2;
  }});
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.run_for(Duration::milliseconds(20));
  // Members 2 and 3 vote for 40 entries, and nobody learns one.
  cluster.rule = [](const SentMessage& m) {
    return m.to.value == 1 ? Fate::kDrop : Fate::kDeliver;
  };
  std::vector<test::Later<WriteResult>> appends;
  for (int i = 0; i < 40; ++i)
    appends.push_back(cluster.start_append(1, "a"));
  cluster.run_for(Duration::milliseconds(20));
  cluster.crash(1);
  ASSERT_TRUE(cluster.elect(2).ok() || cluster.elect(2).ok());
  EXPECT_THAT(cluster.texts(2, 0, 40), SizeIs(40));
  agree(cluster);
}

TEST_F(CatchUpTest, FetchesWaitForAMemberThatReadsOneAtATime) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.reads_in_flight_max = 1;
    options.witness_deadline = Duration::seconds(1);
    options.fetch_positions_max = 8;
    options.fetches_in_flight = 8;
  }});
  write_without_three(cluster, 400);
  int unanswered = 0;
  cluster.rule = [&](const SentMessage& m) {
    unanswered += (m.as<FetchRequest>() != nullptr) - (m.as<FetchReply>() != nullptr);
    return Fate::kDeliver;
  };
  cluster.boot(3);
  idle(cluster);
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{401});
  EXPECT_EQ(unanswered, 0);
}

TEST_F(CatchUpTest, AFetchOfANewBootIsNoRepeatOfOneThatWaits) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.reads_in_flight_max = 1;
    options.keeps_marks = false;
  }});
  write_without_three(cluster, 4);
  cluster.rule = test::hold([](const SentMessage& m) { return m.as<FetchRequest>() != nullptr; });
  cluster.boot(3);
  ASSERT_TRUE(cluster.run_until([&] { return !cluster.held.empty(); }));
  Envelope fetch = cluster.held.front().envelope;
  fetch.body = FetchRequest{Position{1}, Position{4}};
  cluster.crash(3);
  ASSERT_TRUE(cluster.append(1, "makes the others durable as learned").ok());
  cluster.restart(1);
  int replies = 0;
  cluster.rule = test::drop([&](const SentMessage& m) {
    replies += m.as<FetchReply>() != nullptr && m.to.value == 3;
    return false;
  });
  cluster.hold_disk(1);
  for (const std::uint64_t boot : {1, 2, 2, 3}) {
    fetch.boot = {boot};
    cluster.deliver(NodeId{1}, Codec().encode(fetch));
  }
  cluster.run_for(Cluster::kLatency * 2);
  cluster.free_disk(1);
  idle(cluster);
  EXPECT_EQ(replies, 3);
}

TEST_F(CatchUpTest, AFillIsToldTheOutcomeByOneMember) {
  Cluster cluster;
  write_without_three(cluster, 2);
  cluster.rule = [](const SentMessage& m) {
    return m.as<FetchRequest>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.boot(3);
  cluster.run_for(Duration::milliseconds(20));
  ASSERT_TRUE(cluster.elect(3).ok());
  EXPECT_TRUE(cluster.reached(Point::kFillLearned));
  EXPECT_TRUE(cluster.reached(Point::kPromiseOnLearned));
  agree(cluster);
}

// The limits on concurrent fetches and ballots apply to all gaps in a member's log together.
// Otherwise a member that misses tens of thousands of positions behind a small gap would spawn a
// fiber for each, and stop when the kernel refuses another stack.
TEST_F(CatchUpTest, QuestionsAndBallotsAreBoundedAlsoBehindTheFirstGap) {
  Cluster cluster({.window = 64, .change = [](NodeOptions& o) { o.fetch_positions_max = 1; }});
  write_without_three(cluster, 100);
  idle(cluster);
  // Member 3 is given position 10, which splits its missing positions into two gaps.
  auto& records = cluster.member(3).image.records;
  records[Position{10}] = cluster.member(2).image.records.at(Position{10});
  ASSERT_TRUE(records[Position{10}].learned);
  std::size_t most = 0;
  cluster.rule = [&](const SentMessage& m) {
    if (cluster.up(3)) most = std::max(most, cluster.node(3).scheduler().fibers());
    return m.as<FetchRequest>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.boot(3);
  cluster.run_for(Duration::milliseconds(20));
  // All fetches are dropped, and after each one member 3 runs Paxos for only one missing position.
  // It therefore catches up too slowly to be elected in time.  `most` is its peak number of fibers.
  EXPECT_FALSE(cluster.elect(3).ok());
  EXPECT_GT(most, 5u);
  EXPECT_LT(most, 30u);
  cluster.rule = {};
  EXPECT_TRUE(cluster.elect(3).ok());
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{101});
  agree(cluster);
}

TEST_F(CatchUpTest, TheBackoffOfAFillEndsWhenItsPositionIsLearned) {
  Cluster cluster;
  write_without_three(cluster, 1);
  idle(cluster);
  cluster.rule = [](const SentMessage& m) {
    if (m.as<FetchRequest>()) return Fate::kDrop;
    return m.as<PromiseReply>() ? Fate::kHold : Fate::kDeliver;
  };
  cluster.boot(3);
  cluster.run_for(Duration::seconds(1));
  const auto read =
      cluster.spawn(3, [](Node& n) { return n.log().reader().catchup(Duration::seconds(20)); });
  cluster.run_for(Duration::seconds(1));
  ASSERT_FALSE(cluster.held.empty());

  // The replies become what they would be if a rival had asked first.
  for (SentMessage reply : cluster.held) {
    auto& promise = std::get<PromiseReply>(reply.envelope.body);
    promise.answer = Answer::kReject;
    promise.ballot = Ballot::of(1000, 0, NodeId{2});
    promise.action.reset();
    cluster.deliver(reply.to, Codec().encode(reply.envelope));
  }
  cluster.run_for(Duration::milliseconds(5));
  ASSERT_FALSE(read->has_value());

  Envelope outcome = cluster.held.back().envelope;
  outcome.body = Learned{*cluster.held.back().as<PromiseReply>()->action};
  outcome.request = {};
  outcome.echo = {};
  cluster.deliver(NodeId{3}, Codec().encode(outcome));
  cluster.run_for(NodeOptions().backoff / 2);
  ASSERT_TRUE(read->has_value());
  EXPECT_TRUE((*read)->has_value());
}

TEST_F(CatchUpTest, TheBackoffOfAFetchEndsWhenItsEntriesHaveArrived) {
  Cluster cluster(
      {.change = [](NodeOptions& options) { options.backoff = Duration::seconds(60); }});
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = [](const SentMessage& m) {
    if (m.as<FetchRequest>()) return Fate::kDrop;
    return m.as<WriteRequest>() && m.to.value == 3 ? Fate::kHold : Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.append(1, "late").ok());
  cluster.run_for(NodeOptions().election_deadline * 2);

  // Member 3 is in its backoff, so it does not fetch the entry, although a fetch would succeed now.
  cluster.rule =
      test::drop([](const SentMessage& m) { return m.as<WriteRequest>() && m.to.value == 3; });
  idle(cluster);
  ASSERT_EQ(cluster.image(3).first_missing({}), Position{1});
  cluster.release();
  idle(cluster);
  ASSERT_EQ(cluster.image(3).first_missing({}), Position{2});

  ASSERT_TRUE(cluster.append(1, "fetched").ok());
  idle(cluster);
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{3});
}

TEST_F(CatchUpTest, AFetchThatHasTimedOutIsRepeatedWithoutABackoff) {
  Cluster cluster(
      {.change = [](NodeOptions& options) { options.backoff = Duration::seconds(60); }});
  write_without_three(cluster, 1);
  cluster.rule = test::drop([](const SentMessage& m) { return m.as<FetchReply>() != nullptr; });
  cluster.boot(3);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.reached(Point::kFetchUnanswered); }));
  cluster.rule = nullptr;
  idle(cluster);
  EXPECT_EQ(cluster.image(3).first_missing({}), Position{2});
}

TEST_F(CatchUpTest, ASecondFiberWaitsForTheFetchThatIsUnderWay) {
  const auto slowly = [](NodeOptions& options) {
    options.resend_min = options.resend_max = Duration::milliseconds(300);
  };
  Cluster cluster({.change = slowly, .links = {.is_paced = true}});
  write_without_three(cluster, 1);
  cluster.rule = test::hold([](const SentMessage& m) { return m.as<FetchRequest>() != nullptr; });
  cluster.boot(3);
  ASSERT_TRUE(cluster.run_until([&] { return !cluster.held.empty(); }));
  const std::size_t asked = cluster.held.size();
  cluster.spawn(3, [](Node& n) { return n.log().reader().catchup(Duration::seconds(10)); });
  cluster.run_for(Duration::milliseconds(100));
  EXPECT_THAT(cluster.held, SizeIs(asked));
}

TEST_F(CatchUpTest, AFillIsToldTruncated) {
  Cluster cluster;
  write_without_three(cluster, 20);
  cluster.rule = [](const SentMessage& m) {
    return m.as<FetchRequest>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.boot(3);
  cluster.run_for(Duration::seconds(1));
  // Member 3 knows which positions are chosen, and runs a ballot for position 1.  Its request is
  // held back until that position has been truncated.
  cluster.rule = [](const SentMessage& m) {
    if (m.as<FetchRequest>()) return Fate::kDrop;
    return m.as<PromiseRequest>() && m.from.value == 3 ? Fate::kHold : Fate::kDeliver;
  };
  const auto read =
      cluster.spawn(3, [](Node& n) { return n.log().reader().catchup(Duration::seconds(20)); });
  cluster.run_for(Duration::seconds(1));
  ASSERT_FALSE(cluster.held.empty());
  ASSERT_EQ(cluster.truncate(1, Position{19}).outcome, Outcome::kOk);
  idle(cluster);
  cluster.release();
  cluster.run_for(Duration::milliseconds(10));
  EXPECT_TRUE(cluster.reached(Point::kPromiseOnTruncated));
  EXPECT_TRUE(cluster.reached(Point::kFillTruncated));
  EXPECT_EQ(cluster.image(3).begin().position, Position{19});
  cluster.rule = {};
  EXPECT_TRUE(cluster.wait(read).has_value());
  EXPECT_TRUE(cluster.node(1).coordinating()) << "a reader's ballots depose nobody";
  agree(cluster);
}

TEST_F(CatchUpTest, AWriteToATruncatedPositionIsToldSo) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  // The write of position 1 reaches member 3 only after that position has been truncated.
  cluster.rule = [](const SentMessage& m) {
    const auto* write = m.as<WriteRequest>();
    const bool late = write && write->position == Position{1} && m.to.value == 3;
    return late ? Fate::kHold : Fate::kDeliver;
  };
  for (int i = 0; i < 3; ++i)
    ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  ASSERT_EQ(cluster.truncate(1, Position{3}).outcome, Outcome::kOk);
  idle(cluster);
  ASSERT_EQ(cluster.image(3).begin().position, Position{3});
  cluster.release();
  cluster.run_for(Duration::milliseconds(10));
  EXPECT_TRUE(cluster.reached(Point::kWriteOnTruncated));
  EXPECT_EQ(cluster.append(1, "b").outcome, Outcome::kOk) << "the request was closed long ago";
}

TEST_F(CatchUpTest, ALateLearnedMessageForATruncatedPositionIsDropped) {
  Cluster cluster;
  // The Learned message for position 0 reaches member 3 only after that position has been
  // truncated.
  cluster.rule = [](const SentMessage& m) {
    return m.as<Learned>() && m.to.value == 3 ? Fate::kHold : Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_FALSE(cluster.held.empty());
  for (int i = 0; i < 3; ++i)
    ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  ASSERT_EQ(cluster.truncate(1, Position{3}).outcome, Outcome::kOk);
  idle(cluster);
  ASSERT_EQ(cluster.image(3).begin().position, Position{3});
  cluster.release();
  cluster.run_for(Duration::milliseconds(10));
  EXPECT_TRUE(cluster.reached(Point::kLearnedLate));
  EXPECT_FALSE(cluster.image(3).find(Position{0}));
  cluster.append(1, "b");
  idle(cluster);
  EXPECT_EQ(cluster.member(3).image.records.count(Position{0}), 0u);
}

TEST_F(CatchUpTest, DeletionIsCutIntoSlicesAndResumedAfterARestart) {
  Cluster cluster({.change = [](NodeOptions& o) { o.erase_records_max = 4; }});
  ASSERT_TRUE(cluster.elect(1).ok());
  for (int i = 0; i < 20; ++i)
    ASSERT_EQ(cluster.append(1, "a").outcome, Outcome::kOk);
  ASSERT_EQ(cluster.truncate(1, Position{19}).outcome, Outcome::kOk);
  cluster.run_until([&] { return cluster.image(1).begin().position == Position{19}; });
  cluster.restart(1);
  cluster.run_for(Duration::milliseconds(50));
  EXPECT_TRUE(cluster.reached(Point::kEraseSlices));
  EXPECT_TRUE(cluster.reached(Point::kEraseResumed));
  EXPECT_EQ(cluster.member(1).image.records.begin()->first, Position{18});
}

TEST_F(CatchUpTest, ATruncatePastItsOwnRecordIsKeptAndTheLogGoesOn) {
  // Mesos lets an application truncate beyond the TRUNCATE's own position.
  Cluster cluster;
  for (std::uint8_t id = 1; id <= 3; ++id) {
    cluster.crash(id);
    cluster.member(id).image.records[Position{5}] = {.position = {5},
                                                     .promised = {3},
                                                     .performed = {3},
                                                     .learned = true,
                                                     .value = Value::truncate({20})};
    cluster.boot(id);
  }
  cluster.run_for(Duration::milliseconds(20));
  ASSERT_TRUE(cluster.elect(2).ok());
  EXPECT_EQ(cluster.append(2, "a").position, Position{20});
  for (std::uint8_t id = 1; id <= 3; ++id)
    cluster.restart(id);
  EXPECT_EQ(cluster.image(1).begin().position, Position{20});
}

// --- A reader's catchup()

TEST_F(CatchUpTest, CatchupOfAnEmptyLogFindsNothing) {
  Cluster cluster;
  const auto end = cluster.catchup(2);
  ASSERT_TRUE(end);
  EXPECT_FALSE(*end);
}

TEST_F(CatchUpTest, CatchupReadsUpToWhatIsKnownToBeChosenAndDeposesNobody) {
  Cluster cluster;
  write_without_three(cluster, 5);
  idle(cluster);
  cluster.rule = [](const SentMessage& m) {
    return m.as<WriteReply>() && m.to.value == 1 ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.start_append(1, "in flight");
  cluster.boot(3);
  cluster.run_for(Duration::milliseconds(10));
  const auto end = cluster.catchup(3);
  ASSERT_TRUE(end);
  EXPECT_EQ(*end, Position{5});
  EXPECT_THAT(*cluster.read(3, 0, 5), SizeIs(5));
  EXPECT_TRUE(cluster.node(1).coordinating());
  agree(cluster);
}

TEST_F(CatchUpTest, CatchupOfAMemberThatIsCutOffEndsInTime) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = Cluster::isolate(3);
  const Instant before = cluster.now();
  EXPECT_EQ(cluster.catchup(3, Duration::seconds(1)).error().kind, Kind::kNoQuorum);
  EXPECT_LE(cluster.now() - before, Duration::milliseconds(1100));
}

TEST_F(CatchUpTest, TheWindowGrowsAndAnswersKeepTheirSize) {
  Cluster cluster({.change = [](NodeOptions& options) {
    options.fetch_positions_max = 4;
    options.fetch_bytes_max = 100;
    options.catch_up_bytes = 64 << 10;
  }});
  write_without_three(cluster, 2000);
  std::size_t answers = 0;
  cluster.rule = [&](const SentMessage& m) {
    answers += m.as<FetchReply>() != nullptr;
    EXPECT_LE(m.frame->size(), 16u << 10);
    return Fate::kDeliver;
  };
  cluster.boot(3);
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.image(3).first_missing({}) > Position{2000}; }));
  EXPECT_LT(answers, 60u) << "500 without the window";
}

TEST_F(CatchUpTest, ALostRecordStopsTheMemberThatIsAskedForIt) {
  Cluster cluster;
  write_without_three(cluster, 100);
  cluster.crash(2);
  cluster.member(1).image.records.erase({10});
  cluster.boot(3);
  idle(cluster);
  EXPECT_TRUE(cluster.reached(Point::kStoreError));
  EXPECT_FALSE(cluster.image(3).learned({11}));
}

// With these options one disk job deletes only one truncated record, while one job writes several
// appends.  The appends must be slowed down, or the truncated records would pile up.
}  // namespace
}  // namespace holdfast
