// Tests writes of several positions in one frame (docs/internals/adr/0015).

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using test::drop;
using test::Fate;
using test::Later;
using test::SentMessage;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Starts an append for each of `texts` at member 1.  All start while the node handles one event, so
// that their writes can be sent together.
std::vector<Later<WriteResult>> append_together(Cluster& cluster,
                                                const std::vector<std::string>& texts) {
  std::vector<Later<WriteResult>> all;
  Node& node = cluster.node(1);
  node.act([&] {
    for (const std::string& text : texts) {
      all.push_back(std::make_shared<std::optional<WriteResult>>());
      node.scheduler().spawn([&cluster, text, later = all.back()] {
        *later = cluster.writer(1).append(test::text(text), {});
      });
    }
  });
  return all;
}

TEST(Together, WhatComesInOneStepTravelsAndIsAnsweredTogether) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::size_t> writes;
  std::vector<std::uint64_t> votes;
  cluster.rule = [&](const SentMessage& m) {
    if (const auto* request = m.as<WriteRequest>()) writes.push_back(request->count());
    if (const auto* reply = m.as<WriteReply>()) votes.push_back(reply->more + 1);
    return Fate::kDeliver;
  };
  const std::size_t batches = cluster.member(2).image.batches.size();
  const auto all = append_together(cluster, {"a", "b", "c"});
  for (std::uint64_t i = 0; i < 3; ++i)
    EXPECT_EQ(cluster.wait(all[i]).position, Position{i + 1});
  cluster.run_for(Duration::milliseconds(20));
  EXPECT_THAT(writes, ElementsAre(3, 3));
  EXPECT_THAT(votes, ElementsAre(3, 3));
  EXPECT_EQ(cluster.member(2).image.batches.size(), batches + 1) << "and is synced together";
  EXPECT_TRUE(cluster.reached(Point::kWritesTogether));
  EXPECT_THAT(cluster.texts(1, 1, 3), ElementsAre("a", "b", "c"));
  EXPECT_THAT(cluster.trace.disagreements, IsEmpty());
}

TEST(Together, AMemberThatDoesNotVoteSaysSoOnce) {
  Cluster cluster({.empty = {3}});
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::uint64_t> ignored;
  cluster.rule = [&](const SentMessage& m) {
    const auto* reply = m.as<WriteReply>();
    if (reply && reply->answer == Answer::kIgnored) ignored.push_back(reply->more + 1);
    return Fate::kDeliver;
  };
  const auto all = append_together(cluster, {"a", "b", "c"});
  for (const auto& later : all)
    EXPECT_TRUE(cluster.wait(later).ok());
  cluster.run_for(Duration::seconds(5));
  EXPECT_THAT(ignored, ElementsAre(3)) << "and is not asked again";
}

TEST(Together, TooFewVotersAreNoticedAtAnyOfThePositions) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = drop([](const SentMessage& m) { return m.as<RecoverReply>() != nullptr; });
  cluster.wipe(2);
  cluster.wipe(3);
  const auto all = append_together(cluster, {"a", "b"});
  for (const auto& later : all)
    EXPECT_EQ(cluster.wait(later).failure, Failure::kTooFewVoters);
}

TEST(Together, SoMuchGoesIntoAFrame) {
  Cluster cluster({.change = [](NodeOptions& options) { options.fetch_bytes_max = 400; }});
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::size_t> writes;
  cluster.rule = [&](const SentMessage& m) {
    const auto* request = m.as<WriteRequest>();
    if (request && m.to.value == 2) writes.push_back(request->count());
    return Fate::kDeliver;
  };
  const std::string part(100, 'x');
  const auto all = append_together(cluster, {part, part, part, std::string(1000, 'y'), part});
  for (std::uint64_t i = 0; i < 5; ++i)
    EXPECT_EQ(cluster.wait(all[i]).position, Position{i + 1});
  EXPECT_THAT(writes, ElementsAre(2, 1, 1, 1)) << "each with what surrounds it; one goes always";
}

TEST(Together, AVoteForAPartOfARunDoesNotCount) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = test::hold([](const SentMessage& m) { return m.as<WriteReply>() != nullptr; });
  const auto all = append_together(cluster, {"a", "b"});
  cluster.run_for(Duration::milliseconds(20));
  Envelope part = cluster.held.at(0).envelope;
  std::get<WriteReply>(part.body).more = 0;
  cluster.deliver(NodeId{1}, Codec().encode(part));
  cluster.run_for(Duration::milliseconds(20));
  EXPECT_FALSE(all[1]->has_value());
  cluster.release();
  EXPECT_EQ(cluster.wait(all[1]).position, Position{2});
}

TEST(Together, OnlyTheChosenPartOfARunIsLearned) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  std::optional<Envelope> write;
  cluster.rule = test::hold([&](const SentMessage& m) {
    if (m.as<WriteRequest>() && m.to == NodeId{2}) write = m.envelope;
    return m.as<WriteReply>() != nullptr;
  });
  const auto all = append_together(cluster, {"a", "b"});
  cluster.run_for(Duration::milliseconds(20));
  ASSERT_TRUE(write);
  write->chosen = {std::get<WriteRequest>(write->body).ballot, Position{1}};
  cluster.deliver(NodeId{2}, Codec().encode(*write));
  cluster.run_for(Duration::milliseconds(20));
  EXPECT_FALSE(cluster.node(2).image().missing(Position{1}));
  EXPECT_TRUE(cluster.node(2).image().missing(Position{2}));
}

// Drops the first `frames` frames of writes.  `writes` gets the number of writes in every frame.
void drop_first_writes(Cluster& cluster, std::size_t frames, std::vector<std::size_t>& writes) {
  cluster.rule = drop([frames, &writes](const SentMessage& m) {
    const auto* request = m.as<WriteRequest>();
    if (request) writes.push_back(request->count());
    return request && writes.size() <= frames;
  });
}

// The writes of a lost frame are repeated as one run.
TEST(Together, AFrameOfSeveralThatIsLostIsMadeUpFor) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::size_t> writes;
  drop_first_writes(cluster, 2, writes);
  const auto all = append_together(cluster, {"a", "b"});
  for (std::uint64_t i = 0; i < 2; ++i)
    EXPECT_EQ(cluster.wait(all[i]).position, Position{i + 1});
  EXPECT_THAT(writes, ElementsAre(2, 2, 2, 2));
  EXPECT_TRUE(cluster.reached(Point::kWriteResent));
  EXPECT_THAT(cluster.trace.disagreements, IsEmpty());
}

TEST(Together, SingleWritesThatAreDueTogetherAreRepeatedInOneFrame) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<std::size_t> writes;
  drop_first_writes(cluster, 4, writes);
  const auto first = cluster.start_append(1, "a");
  const auto second = cluster.start_append(1, "b");
  EXPECT_TRUE(cluster.wait(first).ok() && cluster.wait(second).ok());
  EXPECT_THAT(writes, ElementsAre(1, 1, 1, 1, 2, 2));
}

// Overloaded members drop writes and requests for their status.  The writes are due at different
// moments, but share the growing pause between the large repeats to a member.
TEST(Together, LargeWritesAreRepeatedWhenAnOverloadEnds) {
  for (const std::int64_t gap_ms : {0, 10, 30, 60, 90}) {
    for (const std::int64_t overload_ms : {300, 2000, 4000, 6000, 8500}) {
      SCOPED_TRACE(testing::Message() << "gap " << gap_ms << ", overload " << overload_ms);
      Cluster cluster({.links = {.is_paced = true}});
      ASSERT_TRUE(cluster.elect(1).ok());
      std::size_t copies = 0;
      cluster.rule = drop([&](const SentMessage& m) {
        const auto* const write = m.as<WriteRequest>();
        if (write && m.to.value == 2 && write->position == Position{1}) ++copies;
        return write != nullptr || m.as<RecoverRequest>() != nullptr;
      });
      std::vector<Later<WriteResult>> all;
      for (int i = 0; i < 8; ++i) {
        all.push_back(cluster.start_append(1, std::string(300'000, 'x')));
        cluster.run_for(Duration::milliseconds(gap_ms));
      }
      cluster.run_for(Duration::milliseconds(overload_ms));
      EXPECT_LE(copies, 5u);
      cluster.rule = [](const SentMessage&) { return Fate::kDeliver; };
      for (const auto& later : all)
        ASSERT_EQ(cluster.wait(later).failure, Failure::kNone);
    }
  }
}

TEST(Together, OnePositionOfAFrameMayBeRefused) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.run_for(Duration::milliseconds(20));
  // Member 3 promises a higher ballot to another proposer, for position 2 only.
  const Ballot higher = Ballot::of(1000, 0, NodeId{2});
  cluster.spawn(2, [higher](Node&) { return higher; });
  Envelope envelope{.cluster = 1,
                    .log = 1,
                    .config = cluster.node(2).options().membership.digest(),
                    .sender = NodeId{2},
                    .boot = {77},
                    .request = {1},
                    .body = PromiseRequest{.ballot = higher, .position = Position{2}}};
  envelope.version = 1;
  cluster.deliver(NodeId{3}, Codec().encode(envelope));
  cluster.run_for(Duration::milliseconds(20));
  std::vector<std::pair<Answer, std::uint64_t>> told;
  cluster.rule = [&](const SentMessage& m) {
    const auto* reply = m.as<WriteReply>();
    if (reply && m.from.value == 3) told.emplace_back(reply->answer, reply->more);
    return m.to.value == 2 ? Fate::kDrop : Fate::kDeliver;
  };
  append_together(cluster, {"a", "b", "c", "d"});
  cluster.run_for(Duration::milliseconds(20));
  EXPECT_THAT(told,
              testing::UnorderedElementsAre(std::pair(Answer::kAccept, std::uint64_t{0}),
                                            std::pair(Answer::kReject, std::uint64_t{0}),
                                            std::pair(Answer::kAccept, std::uint64_t{1})));
  EXPECT_TRUE(cluster.reached(Point::kStepDownRejected));
}

}  // namespace
}  // namespace holdfast
