#include "protocol/paxos/elector.h"

#include <algorithm>
#include <functional>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::after;
using test::Cluster;
using test::ClusterOptions;
using test::Fate;
using test::SentMessage;

constexpr Duration kTimeout = Duration::milliseconds(500);
constexpr Duration kInterval = Duration::milliseconds(50);
// The members check each other's boots at the start, so that a first canvass need not wait for it.
constexpr Duration kGreeting = Duration::milliseconds(8);

Duration ms(std::int64_t n) {
  return Duration::milliseconds(n);
}

ClusterOptions automatic(std::uint8_t members = 3,
                         std::vector<NodeId> preference = {},
                         std::uint64_t seed = 1) {  // lint: allow(static) a default argument
  return {
      .members = members, .empty = {}, .seed = seed, .change = [preference](NodeOptions& options) {
        options.elections = Elections::kByElector;
        options.heartbeat_interval = kInterval;
        options.election_timeout = kTimeout;
        options.preference = preference;
        options.witness_deadline = kGreeting;
      }};
}

std::uint8_t coordinator_of(Cluster& cluster, std::uint8_t members = 3) {
  std::uint8_t found = 0;
  for (std::uint8_t id = 1; id <= members; ++id) {
    if (!cluster.up(id) || !cluster.node(id).coordinating()) continue;
    EXPECT_EQ(found, 0) << "two members coordinate at the same time";
    found = id;
  }
  return found;
}

int count(const Cluster& cluster, EventKind kind) {
  int n = 0;
  for (const auto& said : cluster.trace.said)
    n += said.kind == kind;
  return n;
}

// Runs until one member coordinates and every other one that is up knows it.
std::uint8_t settle(Cluster& cluster, std::uint8_t members = 3) {
  std::uint8_t found = 0;
  const bool done = cluster.run_until([&] {
    found = coordinator_of(cluster, members);
    for (std::uint8_t id = 1; found != 0 && id <= members; ++id) {
      if (cluster.up(id) && cluster.node(id).coordinator() != NodeId{found}) return false;
    }
    return found != 0;
  });
  EXPECT_TRUE(done) << "nobody coordinates";
  return found;
}

test::Later<WriteResult> append_here(Cluster& cluster, std::uint8_t id, const std::string& bytes) {
  return cluster.spawn(id, [bytes](Node& node) {
    return node.log().current_writer().append(test::text(bytes), {});
  });
}

TEST(Elector, OneMemberIsElectedWithinTwoTimeoutsAndStays) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(5, {}, seed));
    const Instant start = cluster.now();
    const std::uint8_t first = settle(cluster, 5);
    EXPECT_LE(cluster.now() - start, kTimeout * 2 + ms(50)) << seed;
    cluster.run_for(Duration::seconds(60));
    EXPECT_EQ(coordinator_of(cluster, 5), first) << seed;
    EXPECT_EQ(count(cluster, EventKind::kElected), 1) << seed;
    EXPECT_EQ(count(cluster, EventKind::kSteppedDown), 0) << seed;
  }
}

// A member measures the time without a coordinator from its own start, and counts only heartbeat
// intervals that have fully passed.
TEST(Elector, NobodyRunsBeforeAWholeTimeoutOfSilence) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(3, {NodeId{1}, NodeId{2}, NodeId{3}}, seed));
    // The cluster's constructor has already run for 5 ms, so this stops 1 ms before the timeout.
    cluster.run_for(kTimeout - ms(6));
    EXPECT_EQ(count(cluster, EventKind::kCanvassing), 0) << seed;
  }
}

TEST(Elector, TheApplicationAppendsThroughTheElectedTerm) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const WriteResult written = cluster.wait(append_here(cluster, first, "a"));
  EXPECT_EQ(written.outcome, Outcome::kOk);
  const WriteResult refused = cluster.wait(append_here(cluster, after(first), "b"));
  EXPECT_EQ(refused.outcome, Outcome::kFailed);
  EXPECT_EQ(refused.failure, Failure::kNotElected);
}

TEST(Elector, AConnectionThatEndedWithItsProcessSavesTheTimeout) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(5, {}, seed));
    const std::uint8_t first = settle(cluster, 5);
    cluster.run_for(Duration::seconds(1));
    cluster.crash(first);
    const Instant start = cluster.now();
    for (std::uint8_t id = 1; id <= 5; ++id)
      if (id != first) cluster.node(id).on_disconnect(NodeId{first});
    const std::uint8_t second = settle(cluster, 5);
    EXPECT_NE(second, first);
    EXPECT_GE(cluster.now() - start, kTimeout / 32)
        << seed << ": others must have the time to notice";
    EXPECT_LE(cluster.now() - start, kTimeout / 8 + ms(50)) << seed;
    EXPECT_TRUE(cluster.reached(Point::kDisconnected));
  }
}

TEST(Elector, AConnectionThatEndedByItselfDeposesNobody) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  cluster.run_for(ms(210));
  cluster.rule = [first](const SentMessage& m) {
    const bool unheard = m.from.value == first && m.to.value == after(first) && m.as<Heartbeat>();
    return unheard ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.node(after(first)).on_disconnect(NodeId{first});
  cluster.run_for(kTimeout / 4);
  EXPECT_TRUE(cluster.reached(Point::kCanvassRefused));
  cluster.rule = {};
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
  EXPECT_EQ(coordinator_of(cluster), first);
  EXPECT_EQ(cluster.node(after(first)).coordinator(), NodeId{first});
}

// With five members, the others' refusals end a canvass (a pre-vote before an election) at once, so
// only the pause between canvasses limits how often the cut-off member asks.
TEST(Elector, AMemberThatAloneIsCutOffDoesNotAskAgainAtOnce) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(5, {}, seed));
    const std::uint8_t first = settle(cluster, 5);
    const std::uint8_t deaf = first == 5 ? 1 : first + 1;
    cluster.run_for(ms(210));
    cluster.rule = test::drop(
        [=](const SentMessage& m) { return m.from.value == first && m.to.value == deaf; });
    const int before = count(cluster, EventKind::kCanvassing);
    cluster.node(deaf).on_disconnect(NodeId{first});
    cluster.run_for(kTimeout * 20);
    const int canvasses = count(cluster, EventKind::kCanvassing) - before;
    EXPECT_GE(canvasses, 20) << seed;
    // The member's canvasses (pre-votes) are half an election timeout apart on average, so about 40
    // are expected in the 20 timeouts of this test.  The limit of 60 leaves a margin.
    EXPECT_LE(canvasses, 60) << seed;
    EXPECT_EQ(coordinator_of(cluster, 5), first) << seed;
  }
}

TEST(Elector, AConnectionThatIsNotTheCoordinatorsDoesNothing) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t other = after(first);
  cluster.run_for(ms(210));
  cluster.node(first).on_disconnect(NodeId{other});
  cluster.node(after(other)).on_disconnect(NodeId{other});
  const int before = count(cluster, EventKind::kCanvassing);
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(count(cluster, EventKind::kCanvassing), before);
  EXPECT_FALSE(cluster.reached(Point::kDisconnected));
  EXPECT_EQ(coordinator_of(cluster), first);
}

TEST(Elector, ASignOfLifeTakesTheHintBack) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  cluster.run_for(ms(210));
  const int before = count(cluster, EventKind::kCanvassing);
  // The members are told that their connections to the coordinator broke, but its next write
  // arrives before any of them asks for support for an election.
  for (std::uint8_t id = 1; id <= 3; ++id)
    cluster.node(id).on_disconnect(NodeId{first});
  EXPECT_EQ(cluster.wait(append_here(cluster, first, "a")).outcome, Outcome::kOk);
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(count(cluster, EventKind::kCanvassing), before);
  EXPECT_EQ(coordinator_of(cluster), first);
}

TEST(Elector, OffItNeverRuns) {
  Cluster cluster;
  cluster.run_for(Duration::seconds(60));
  EXPECT_EQ(count(cluster, EventKind::kCanvassing), 0);
  EXPECT_EQ(count(cluster, EventKind::kElecting), 0);
  cluster.elect(2);
  cluster.run_for(Duration::seconds(1));
  EXPECT_EQ(cluster.node(1).coordinator(), NodeId{2});
  EXPECT_EQ(cluster.node(2).coordinator(), NodeId{2});
}

TEST(Elector, AnotherMemberTakesOverFromADeadOne) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  cluster.crash(first);
  const Instant start = cluster.now();
  const std::uint8_t second = settle(cluster);
  EXPECT_NE(second, first);
  EXPECT_LE(cluster.now() - start, kTimeout * 2 + ms(50));
  EXPECT_EQ(cluster.wait(append_here(cluster, second, "a")).outcome, Outcome::kOk);
  // The former coordinator restarts, and follows the new one.
  cluster.boot(first);
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(coordinator_of(cluster), second);
  EXPECT_EQ(cluster.node(first).coordinator(), NodeId{second});
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
}

// --- a refused canvass (the pre-vote before an election)

TEST(Elector, AMemberCutOffFromTheCoordinatorOnlyIsRefused) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t cut = after(first);
  cluster.rule = [=](const SentMessage& m) {
    const bool between = (m.from.value == first && m.to.value == cut) ||
                         (m.from.value == cut && m.to.value == first);
    return between ? Fate::kDrop : Fate::kDeliver;
  };
  const Ballot promised = cluster.image(after(cut)).metadata().promised;
  cluster.run_for(Duration::seconds(60));
  EXPECT_TRUE(cluster.reached(Point::kCanvassRefused));
  EXPECT_EQ(coordinator_of(cluster), first);
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
  EXPECT_EQ(count(cluster, EventKind::kElecting), 1);
  // A canvass (pre-vote) changes no promise, neither at the candidate nor at the members it asks.
  for (std::uint8_t id = 1; id <= 3; ++id)
    EXPECT_EQ(cluster.image(id).metadata().promised, promised);
  // The cut-off member learns from the third member where to redirect its clients.
  EXPECT_EQ(cluster.node(cut).coordinator(), NodeId{first});
}

TEST(Elector, AMemberThatHearsNobodyIsHarmless) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t deaf = after(first);
  cluster.rule = [=](const SentMessage& m) {
    return m.to.value == deaf ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.run_for(Duration::seconds(60));
  EXPECT_TRUE(cluster.reached(Point::kCanvassUnanswered));
  EXPECT_EQ(coordinator_of(cluster), first);
  cluster.rule = {};
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
  EXPECT_EQ(count(cluster, EventKind::kElecting), 1);
  EXPECT_EQ(cluster.node(deaf).coordinator(), NodeId{first});
}

// --- a coordinator that reaches no quorum

TEST(Elector, ACoordinatorThatHearsNoAnswersStepsDownAndAnotherIsElectedOnce) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  // The coordinator's heartbeats still arrive, so no other member would run unless it steps down.
  cluster.rule = [=](const SentMessage& m) {
    return m.to.value == first ? Fate::kDrop : Fate::kDeliver;
  };
  const Instant start = cluster.now();
  ASSERT_TRUE(cluster.run_until([&] { return !cluster.node(first).coordinating(); }));
  EXPECT_LE(cluster.now() - start, kTimeout + kInterval * 2);
  EXPECT_TRUE(cluster.reached(Point::kUnreachable));
  EXPECT_EQ(cluster.node(first).coordinator(), std::nullopt);
  ASSERT_TRUE(cluster.run_until([&] {
    const std::uint8_t now = coordinator_of(cluster);
    return now != 0 && now != first;
  }));
  EXPECT_LE(cluster.now() - start, kTimeout * 3 + ms(100));
  cluster.run_for(Duration::seconds(60));
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
  cluster.rule = {};
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
}

TEST(Elector, AnIsolatedCoordinatorTellsItsApplicationAndIsNotElectedAgainByItself) {
  Cluster cluster(automatic(5));
  const std::uint8_t first = settle(cluster, 5);
  cluster.rule = Cluster::isolate(first);
  ASSERT_TRUE(cluster.run_until([&] { return !cluster.node(first).coordinating(); }));
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(cluster.trace.count(NodeId{first}, EventKind::kElecting), 1);
  const int elected = count(cluster, EventKind::kElected);
  EXPECT_EQ(elected, 2);
  cluster.rule = {};
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(count(cluster, EventKind::kElected), elected);
}

// --- split votes

// Two or three candidates may split the support in a canvass (pre-vote), so that none has a quorum.
// A later canvass then elects one of them.
TEST(Elector, RivalsThatCanvassAtTheSameTimeSettleIt) {
  int split = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Cluster cluster(automatic(5, {}, seed));
    // Messages are delayed so much that canvasses (pre-votes) and elections overlap.
    cluster.rule = [&](const SentMessage& m) {
      if (m.as<Heartbeat>()) return Fate::kDeliver;
      cluster.deliver(m.to, m.frame, ms(60));
      return Fate::kDrop;
    };
    const Instant start = cluster.now();
    settle(cluster, 5);
    EXPECT_LE(cluster.now() - start, kTimeout * 8) << seed;
    split += count(cluster, EventKind::kCanvassing) > 1;
    // Only one candidate wins its pre-vote, because each member supports one candidate at a time.
    EXPECT_EQ(count(cluster, EventKind::kElecting), 1) << seed;
    cluster.run_for(Duration::seconds(20));
    EXPECT_EQ(count(cluster, EventKind::kElected), 1) << seed;
  }
  EXPECT_GT(split, 5) << "hardly any members canvassed at once: the test shows nothing";
}

// Returns a rule that delays each message by `delay`, and drops those for which `lost` is true.
test::Rule distant(Cluster& cluster,
                   Duration delay,
                   const std::function<bool(const SentMessage&)>& lost = {}) {
  return [&cluster, delay, lost](const SentMessage& m) {
    if (!lost || !lost(m)) cluster.deliver(m.to, m.frame, delay);
    return Fate::kDrop;
  };
}

// Ends the process of `killed`, one of three members.  Both others see their connections end.
void kill_noticed(Cluster& cluster, std::uint8_t killed) {
  cluster.crash(killed);
  cluster.node(after(killed)).on_disconnect(NodeId{killed});
  cluster.node(after(after(killed))).on_disconnect(NodeId{killed});
}

// A message takes longer than the longest pause after a disconnection, so the requests of the two
// survivors always cross.
constexpr Duration kFar = Duration::milliseconds(70);

TEST(Elector, OfTwoCandidatesTheBetterRankOrElseTheLowerIdWinsItsFirstCanvass) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const bool ranked = seed % 2 == 0;
    Cluster cluster(
        automatic(3, ranked ? std::vector{NodeId{1}, NodeId{3}} : std::vector{NodeId{1}}, seed));
    ASSERT_EQ(settle(cluster), 1);
    cluster.run_for(kTimeout + ms(10));
    cluster.rule = distant(cluster, kFar);
    const int before = count(cluster, EventKind::kCanvassing);
    kill_noticed(cluster, 1);
    cluster.run_for(kTimeout / 8 + kFar * 2 + ms(10));
    EXPECT_EQ(count(cluster, EventKind::kElecting), 2) << seed;
    EXPECT_EQ(settle(cluster), ranked ? 3 : 2) << seed;
    EXPECT_EQ(count(cluster, EventKind::kCanvassing) - before, 2) << seed;
  }
}

TEST(Elector, AnUnfitMemberDoesNotWinATieByItsId) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(3, {NodeId{1}}, seed));
    ASSERT_EQ(settle(cluster), 1);
    cluster.node(2).set_unfit(true);
    cluster.run_for(kTimeout + ms(10));
    cluster.rule = distant(cluster, kFar);
    kill_noticed(cluster, 1);
    EXPECT_EQ(settle(cluster), 3) << seed;
  }
}

// Member 3 gives way to member 2 while the support of member 1 is on its way to member 3.
TEST(Elector, ACandidateThatGaveWayDoesNotWinWithLateSupport) {
  Cluster cluster(automatic(3, {NodeId{2}, NodeId{3}, NodeId{1}}));
  cluster.rule = [](const SentMessage& m) {
    const bool late = m.from.value == 2 || m.as<CanvassReply>();
    return m.from.value == 1 && !late ? Fate::kDrop : late ? Fate::kHold : Fate::kDeliver;
  };
  const auto is_support = [](const SentMessage& m) {
    const auto* reply = m.as<CanvassReply>();
    return reply != nullptr && reply->supports && m.to.value == 3;
  };
  ASSERT_TRUE(cluster.run_until([&] { return std::ranges::any_of(cluster.held, is_support); }));
  cluster.release([](const SentMessage& m) {
    return m.to.value == 3 && m.as<CanvassRequest>() ? Fate::kDeliver : Fate::kHold;
  });
  cluster.release(
      [&](const SentMessage& m) { return is_support(m) ? Fate::kDeliver : Fate::kHold; });
  cluster.run_for(ms(10));
  EXPECT_EQ(cluster.trace.count(NodeId{3}, EventKind::kCanvassed), 1);
  EXPECT_EQ(count(cluster, EventKind::kElecting), 0);
}

// Member 1 has the lowest id and asks in every interval, but receives nothing.
TEST(Elector, ACandidateThatGetsNoRepliesIsSupportedOnlyOnceInEachCanvass) {
  Cluster cluster(automatic(3, {NodeId{1}}));
  std::vector<bool> answers;
  cluster.rule = [&](const SentMessage& m) {
    const auto* reply = m.as<CanvassReply>();
    if (reply != nullptr && m.from.value == 2 && m.to.value == 1)
      answers.push_back(reply->supports);
    return m.to.value == 1 || m.from.value == 3 ? Fate::kDrop : Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.run_until([&] { return count(cluster, EventKind::kCanvassing) > 0; }));
  cluster.run_for(kTimeout - ms(1));
  ASSERT_EQ(answers.size(), 10u);
  EXPECT_EQ(std::count(answers.begin(), answers.begin() + 4, true), 4);
  EXPECT_EQ(std::count(answers.begin() + 5, answers.end(), true), 0);
}

TEST(Elector, ACandidateThatGetsNoRepliesDoesNotBlockTheOthersForLong) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Cluster cluster(automatic(3, {}, seed));
    cluster.rule = distant(cluster, ms(25), [](const SentMessage& m) { return m.to.value == 1; });
    EXPECT_TRUE(cluster.run_until([&] { return coordinator_of(cluster) != 0; }, kTimeout * 6))
        << seed;
  }
}

// --- members that cannot answer

// Runs until member 2 begins a canvass, and returns how long that canvass takes.
Duration next_canvass_of_2(Cluster& cluster) {
  const auto run_until_next = [&](EventKind kind) {
    const int before = cluster.trace.count(NodeId{2}, kind);
    EXPECT_TRUE(cluster.run_until([&] { return cluster.trace.count(NodeId{2}, kind) > before; }));
    return cluster.now();
  };
  const Instant start = run_until_next(EventKind::kCanvassing);
  return run_until_next(EventKind::kCanvassed) - start;
}

TEST(Elector, ARefusedCanvassDoesNotWaitForACoordinatorThatIsDisconnectedOrSilent) {
  for (const bool noticed : {true, false}) {
    Cluster cluster(automatic(3, {NodeId{1}}));
    ASSERT_EQ(settle(cluster), 1);
    cluster.run_for(kTimeout + ms(10));
    cluster.rule =
        test::drop([](const SentMessage& m) { return m.from.value == 1 && m.to.value == 2; });
    if (noticed) cluster.node(2).on_disconnect(NodeId{1});
    EXPECT_EQ(next_canvass_of_2(cluster), Cluster::kLatency * 2) << noticed;
  }
}

TEST(Elector, AMemberThatIsHeardAgainIsAwaitedAgain) {
  Cluster cluster(automatic(3, {NodeId{1}}));
  ASSERT_EQ(settle(cluster), 1);
  cluster.run_for(kTimeout + ms(10));
  // Member 2 hears of member 1 only by its replies to canvasses, which arrive after those of 3.
  cluster.rule = [&](const SentMessage& m) {
    if (m.from.value != 1 || m.to.value != 2) return Fate::kDeliver;
    if (m.as<CanvassReply>()) cluster.deliver(m.to, m.frame, ms(3));
    return Fate::kDrop;
  };
  cluster.node(2).on_disconnect(NodeId{1});
  EXPECT_EQ(next_canvass_of_2(cluster), Cluster::kLatency * 2);
  EXPECT_EQ(next_canvass_of_2(cluster), Cluster::kLatency + ms(3));
}

// Member 3 has not been heard since its connection ended, but it is alive.
TEST(Elector, ACanvassThatNoMemberRefusedWaitsForDisconnectedMembers) {
  Cluster cluster(automatic(3, {NodeId{1}, NodeId{2}}));
  ASSERT_EQ(settle(cluster), 1);
  cluster.run_for(kTimeout + ms(10));
  cluster.node(2).on_disconnect(NodeId{3});
  cluster.rule =
      test::drop([](const SentMessage& m) { return m.from.value == 3 && m.as<CanvassRequest>(); });
  kill_noticed(cluster, 1);
  EXPECT_EQ(next_canvass_of_2(cluster), Cluster::kLatency * 2);
  EXPECT_EQ(settle(cluster), 2);
}

// The other survivor does not vote, so it refuses every canvass at once.
TEST(Elector, TheShortPausesAfterADisconnectionEndAfterATimeout) {
  Cluster cluster(automatic(3, {NodeId{1}}));
  ASSERT_EQ(settle(cluster), 1);
  cluster.run_for(kTimeout + ms(10));
  cluster.crash(1);
  cluster.wipe(3);
  cluster.node(2).on_disconnect(NodeId{1});
  const int before = count(cluster, EventKind::kCanvassing);
  cluster.run_for(kTimeout);
  const int early = count(cluster, EventKind::kCanvassing) - before;
  EXPECT_GE(early, 7);
  cluster.run_for(kTimeout * 20);
  EXPECT_LE(count(cluster, EventKind::kCanvassing) - before - early, 60);
}

// --- members that do not vote

TEST(Elector, AMemberThatDoesNotVoteNeitherRunsNorSupports) {
  ClusterOptions options = automatic(3);
  options.empty = {2, 3};
  Cluster cluster(std::move(options));
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(coordinator_of(cluster), 0);
  EXPECT_EQ(count(cluster, EventKind::kElecting), 0);
  EXPECT_EQ(cluster.trace.count(NodeId{2}, EventKind::kCanvassing), 0);
  EXPECT_EQ(cluster.trace.count(NodeId{3}, EventKind::kCanvassing), 0);
  EXPECT_GT(cluster.trace.count(NodeId{1}, EventKind::kCanvassing), 10);
}

TEST(Elector, AQuorumThatVotesElectsAroundOneThatDoesNot) {
  ClusterOptions options = automatic(3, {NodeId{2}});
  options.empty = {2};
  Cluster cluster(std::move(options));
  // Member 2 gets no status replies, so it never recovers.
  cluster.rule = [](const SentMessage& m) {
    return m.to.value == 2 && m.as<RecoverReply>() ? Fate::kDrop : Fate::kDeliver;
  };
  const std::uint8_t first = settle(cluster);
  EXPECT_NE(first, 2);
  cluster.run_for(Duration::seconds(60));
  // The coordinator does not hand over to a member without a vote, even if that member is
  // preferred.
  EXPECT_EQ(coordinator_of(cluster), first);
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
}

// --- preference

TEST(Elector, ThePreferredMemberIsElectedFirst) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(automatic(3, {NodeId{3}, NodeId{1}, NodeId{2}}, seed));
    EXPECT_EQ(settle(cluster), 3) << seed;
    cluster.crash(3);
    EXPECT_EQ(settle(cluster), 1) << seed;
  }
}

TEST(Elector, APreferredMemberThatIsBackTakesOverOnce) {
  Cluster cluster(automatic(3, {NodeId{3}}));
  ASSERT_EQ(settle(cluster), 3);
  cluster.crash(3);
  const std::uint8_t second = settle(cluster);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(cluster.wait(append_here(cluster, second, std::to_string(i))).outcome, Outcome::kOk);
  }
  cluster.boot(3);
  // The coordinator hands over only after member 3 has been ready for four election timeouts.
  cluster.run_for(kTimeout * 3);
  EXPECT_EQ(coordinator_of(cluster), second);
  cluster.run_for(kTimeout * 3);
  EXPECT_EQ(coordinator_of(cluster), 3);
  EXPECT_TRUE(cluster.reached(Point::kHandedOver));
  cluster.run_for(Duration::seconds(60));
  EXPECT_EQ(coordinator_of(cluster), 3);
  EXPECT_EQ(count(cluster, EventKind::kElected), 3);
  EXPECT_EQ(count(cluster, EventKind::kHandedOver), 1);
}

TEST(Elector, APreferredMemberThatCannotBeElectedIsGivenLessAndLessOften) {
  Cluster cluster(automatic(3, {NodeId{3}}));
  // Member 3 answers heartbeats, but its promise requests are lost.
  cluster.rule = [](const SentMessage& m) {
    return m.from.value == 3 && m.as<PromiseRequest>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.run_for(Duration::seconds(600));
  // Members 1 and 2 each wait 4, 8, 16 ... 256 election timeouts before they hand over to member 3
  // again, which gives about 14 hand-overs.  Without that growth there would be one every 4 to 6
  // timeouts.
  EXPECT_GE(count(cluster, EventKind::kHandedOver), 6);
  EXPECT_LE(count(cluster, EventKind::kHandedOver), 16);
}

TEST(Elector, AMemberWhoseDiskStallsIsNotHandedAnything) {
  Cluster cluster(automatic(3, {NodeId{3}}));
  cluster.hold_disk(3);
  const std::uint8_t second = settle(cluster);
  ASSERT_NE(second, 3);
  ASSERT_EQ(cluster.wait(append_here(cluster, second, "a")).outcome, Outcome::kOk);
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(coordinator_of(cluster), second);
  EXPECT_EQ(count(cluster, EventKind::kHandedOver), 0);
  cluster.free_disk(3);
  cluster.run_for(Duration::seconds(10));
  EXPECT_EQ(coordinator_of(cluster), 3);
}

// --- hand-over

TEST(Elector, HandingOverFinishesTheWindowFirst) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t next = after(first);
  // The votes are held back, so that the appends stay in flight.
  cluster.rule = [](const SentMessage& m) {
    return m.as<WriteReply>() ? Fate::kHold : Fate::kDeliver;
  };
  std::vector<test::Later<WriteResult>> before;
  for (int i = 0; i < 12; ++i)
    before.push_back(append_here(cluster, first, "in flight"));
  const auto handed =
      cluster.spawn(first, [next](Node& node) { return node.hand_over(NodeId{next}); });
  // An append during the hand-over is refused, with a definite failure.
  const WriteResult late = cluster.wait(append_here(cluster, first, "late"));
  EXPECT_EQ(late.outcome, Outcome::kFailed);
  EXPECT_EQ(late.failure, Failure::kHandedOver);
  cluster.run_for(ms(50));
  EXPECT_FALSE(handed->has_value());
  cluster.rule = {};
  cluster.release();
  const Instant start = cluster.now();
  EXPECT_TRUE(cluster.wait(handed));
  for (const auto& write : before)
    EXPECT_EQ(cluster.wait(write).outcome, Outcome::kOk);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(next).coordinating(); }));
  // The successor is elected at once, without a canvass or an election timeout.
  EXPECT_LE(cluster.now() - start, ms(20));
  EXPECT_EQ(cluster.wait(append_here(cluster, next, "after")).outcome, Outcome::kOk);
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(coordinator_of(cluster), next);
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
}

TEST(Elector, AHandOverThatComesTwiceIsObeyedOnce) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t next = after(first);
  Frame again;
  cluster.rule = [&](const SentMessage& m) {
    if (m.as<HandOver>()) again = m.frame;
    return Fate::kDeliver;
  };
  EXPECT_TRUE(cluster.wait(
      cluster.spawn(first, [next](Node& node) { return node.hand_over(NodeId{next}); })));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(next).coordinating(); }));
  cluster.deliver(NodeId{next}, again);
  cluster.run_for(Duration::seconds(5));
  EXPECT_TRUE(cluster.reached(Point::kHandOverLate));
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
}

// A heartbeat that was sent before the HandOver, but arrives after it, must not make the successor
// give up its election.
TEST(Elector, AHandOverThatOvertakesAHeartbeatIsObeyed) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t next = after(first);
  cluster.rule = [](const SentMessage& m) {
    return m.as<Heartbeat>() ? Fate::kHold : Fate::kDeliver;
  };
  cluster.run_for(kInterval);
  // The stalled disk keeps the successor from reserving its ballot.  At that stage a heartbeat of a
  // coordinator normally makes a candidate give up.
  cluster.hold_disk(next);
  EXPECT_TRUE(cluster.wait(
      cluster.spawn(first, [next](Node& node) { return node.hand_over(NodeId{next}); })));
  cluster.run_for(ms(5));
  cluster.rule = {};
  cluster.release();
  cluster.run_for(ms(5));
  cluster.free_disk(next);
  cluster.run_for(ms(20));
  EXPECT_TRUE(cluster.node(next).coordinating());
  EXPECT_FALSE(cluster.reached(Point::kElectionForgone));
}

TEST(Elector, AHandOverThatIsLostCostsATimeout) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t next = after(first);
  cluster.rule = [](const SentMessage& m) {
    return m.as<HandOver>() ? Fate::kDrop : Fate::kDeliver;
  };
  EXPECT_TRUE(cluster.wait(
      cluster.spawn(first, [next](Node& node) { return node.hand_over(NodeId{next}); })));
  const Instant start = cluster.now();
  settle(cluster);
  EXPECT_LE(cluster.now() - start, kTimeout * 2 + ms(50));
}

// --- a deposed coordinator

TEST(Elector, ADeposedCoordinatorIsToldByAHeartbeatsAnswer) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  const std::uint8_t rival = after(first);
  // An operator starts an election, whose messages do not reach the coordinator.
  cluster.rule = [=](const SentMessage& m) {
    return m.from.value == rival && m.to.value == first ? Fate::kDrop : Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.elect(rival).ok());
  cluster.run_for(kInterval * 2);
  EXPECT_FALSE(cluster.node(first).coordinating());
  EXPECT_TRUE(cluster.reached(Point::kHeartbeatRefused));
  cluster.run_for(Duration::seconds(30));
  EXPECT_EQ(coordinator_of(cluster), rival);
  EXPECT_EQ(count(cluster, EventKind::kElected), 2);
}

// --- slow disks

TEST(Elector, AStalledDiskOfAFollowerChangesNothing) {
  Cluster cluster(automatic());
  const std::uint8_t first = settle(cluster);
  cluster.hold_disk(after(first));
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(cluster.wait(append_here(cluster, first, "x")).outcome, Outcome::kOk);
    cluster.run_for(Duration::seconds(1));
  }
  cluster.free_disk(after(first));
  cluster.run_for(Duration::seconds(1));
  EXPECT_EQ(coordinator_of(cluster), first);
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
}

// Member 3 cannot reserve its ballot number on disk, and another member is elected meanwhile.
TEST(Elector, ACandidateWhoseDiskStallsGivesWay) {
  Cluster cluster(automatic(3, {NodeId{3}, NodeId{1}, NodeId{2}}));
  cluster.hold_disk(3);
  ASSERT_TRUE(cluster.run_until([&] { return coordinator_of(cluster) == 1; }));
  cluster.run_for(Duration::seconds(5));
  cluster.free_disk(3);
  cluster.run_for(kTimeout * 3);
  EXPECT_TRUE(cluster.reached(Point::kElectionForgone));
  EXPECT_EQ(coordinator_of(cluster), 1);
  EXPECT_EQ(count(cluster, EventKind::kElected), 1);
}

// The candidate has a quorum's promises, but cannot reserve on disk the ballot that it needs to
// decide an open position (scenarios/regress/13_candidate_whose_disk_stalled.plan).
TEST(Elector, ACandidateWhoseDiskStallsWhileItFillsGivesWay) {
  ClusterOptions options = automatic(5);
  options.change = [base = options.change](NodeOptions& o) {
    base(o);
    o.rounds_per_reservation = 1;
    o.election_deadline = Duration::seconds(3);
  };
  Cluster cluster(options);
  const std::uint8_t first = settle(cluster, 5);
  // This leaves a vote that no member has learned, so the next election has to decide its position.
  cluster.rule = [=](const SentMessage& m) {
    return m.to.value == first && m.as<WriteReply>() ? Fate::kDrop : Fate::kDeliver;
  };
  const auto lost = append_here(cluster, first, "x");
  cluster.run_for(ms(20));
  std::uint8_t candidate = 0;
  cluster.rule = [&](const SentMessage& m) {
    if (m.from.value == first || m.to.value == first) return Fate::kDrop;
    if (const auto* request = m.as<PromiseRequest>(); request && candidate == 0) {
      candidate = m.from.value;
      cluster.hold_disk(candidate);
    }
    return Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.run_until([&] { return candidate != 0; }));
  cluster.run_for(Duration::seconds(2));
  EXPECT_EQ(count(cluster, EventKind::kElected), 1) << "it has time until its deadline";
  const auto others = [&] {
    for (std::uint8_t id = 1; id <= 5; ++id)
      if (id != first && id != candidate && cluster.node(id).coordinating()) return id;
    return std::uint8_t{0};
  };
  ASSERT_TRUE(cluster.run_until([&] { return others() != 0; }));
  const std::uint8_t second = others();
  EXPECT_EQ(cluster.wait(append_here(cluster, second, "y")).outcome, Outcome::kOk);
  // The candidate gets its ballot after its deadline, and must not send any request with it.
  int asked = 0;
  const auto cut = cluster.rule;
  cluster.rule = [&](const SentMessage& m) {
    asked += m.from.value == candidate && m.as<PromiseRequest>() ? 1 : 0;
    return cut(m);
  };
  cluster.free_disk(candidate);
  cluster.run_for(Duration::seconds(5));
  EXPECT_EQ(asked, 0);
  EXPECT_TRUE(cluster.node(second).coordinating());
}

}  // namespace
}  // namespace holdfast
