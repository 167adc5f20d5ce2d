// Tests a member that starts with an older copy of its directory, while other members remember
// more.

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;

constexpr Duration kDeadline = Duration::seconds(1);

class Witnesses : public testing::Test {
 protected:
  // Member 2's directory is copied, and the member then votes for one more entry.
  void SetUp() override {
    ASSERT_TRUE(cluster.elect(1).ok());
    ASSERT_TRUE(cluster.append(1, "old").ok());
    cluster.run_for(Duration::seconds(2));
    copy = cluster.member(2).image;
    ASSERT_TRUE(cluster.append(1, "new").ok());
    cluster.run_for(Duration::milliseconds(10));
  }

  void put_back() {
    cluster.crash(2);
    cluster.member(2).image = copy;
    cluster.boot(2);
    cluster.run_for(Duration::milliseconds(20));
  }

  const Metadata& metadata() { return cluster.image(2).metadata(); }

  int noticed() const { return cluster.trace.count(NodeId{2}, EventKind::kOlderCopy); }

  Cluster cluster{{.empty = {}, .change = [](NodeOptions& o) { o.witness_deadline = kDeadline; }}};
  test::ToyImage copy;
};

TEST_F(Witnesses, AnOlderCopyRecoversUnderANewNumber) {
  put_back();
  EXPECT_EQ(noticed(), 1);
  ASSERT_TRUE(cluster.run_until([&] { return metadata().status == Status::kVoting; }));
  EXPECT_NE(metadata().incarnation, Incarnation{});
  EXPECT_EQ(cluster.image(2).end(), cluster.image(1).end());
}

TEST_F(Witnesses, AFollowerRemembersAsWell) {
  cluster.crash(1);
  put_back();
  cluster.run_for(Duration::seconds(5));
  EXPECT_EQ(metadata().status, Status::kRecovering);
  EXPECT_FALSE(cluster.elect(3).ok());
}

TEST_F(Witnesses, AMemberThatRestartedHearsItAgain) {
  cluster.restart(3);
  cluster.crash(1);
  put_back();
  EXPECT_EQ(noticed(), 1);
}

TEST_F(Witnesses, ACopyOfTheSecondLifeTakesAThirdNumber) {
  cluster.wipe(2);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(2).watermark().has_value(); }));
  const Incarnation second = metadata().incarnation;
  copy = cluster.member(2).image;
  ASSERT_TRUE(cluster.append(1, "newer").ok());
  cluster.run_for(Duration::seconds(1));
  cluster.crash(3);
  put_back();
  // After a restart, member 2 must still know that its directory is an older copy.
  cluster.crash(1);
  cluster.restart(2);
  cluster.boot(1);
  cluster.boot(3);
  ASSERT_TRUE(cluster.run_until([&] { return metadata().status == Status::kVoting; }));
  EXPECT_GT(metadata().incarnation, second);
}

TEST_F(Witnesses, ACopyLearnsNothingWhileItWaits) {
  cluster.rule =
      test::drop([](const test::SentMessage& m) { return m.as<RecallReply>() != nullptr; });
  put_back();
  const auto end = cluster.image(2).end();
  ASSERT_TRUE(cluster.append(1, "more").ok());
  cluster.run_for(kDeadline / 2);
  EXPECT_EQ(cluster.image(2).end(), end);
  cluster.rule = nullptr;
  cluster.run_for(kDeadline / 4);
  EXPECT_EQ(noticed(), 1);
}

TEST_F(Witnesses, AGoodDirectoryWaitsOnlyForThoseThatAreAway) {
  cluster.restart(2);
  cluster.run_for(Cluster::kLatency * 4);
  EXPECT_TRUE(cluster.node(2).is_ready());
  cluster.crash(3);
  cluster.restart(2);
  EXPECT_FALSE(cluster.node(2).is_ready());
  cluster.run_for(kDeadline);
  EXPECT_TRUE(cluster.node(2).is_ready());
  EXPECT_EQ(metadata().status, Status::kVoting);
  EXPECT_EQ(noticed(), 0);
}

class OwnRestart : public Witnesses {
 protected:
  // Ends member 2 as its process does before a repair.
  void end_boot() {
    cluster.member(2).options.previous_boot = cluster.node(2).as_previous_boot();
    cluster.crash(2);
  }

  bool is_ready_at_once() {
    cluster.boot(2);
    cluster.run_for(Duration::milliseconds(20));
    return cluster.node(2).is_ready() && metadata().status == Status::kVoting;
  }
};

TEST_F(OwnRestart, DoesNotWaitForAMemberThatIsAway) {
  cluster.crash(3);
  end_boot();
  EXPECT_TRUE(is_ready_at_once());
  EXPECT_TRUE(cluster.append(1, "more").ok());
}

TEST_F(OwnRestart, WaitsWithAnOlderCopy) {
  end_boot();
  cluster.crash(1);
  cluster.crash(3);
  cluster.member(2).image = copy;
  EXPECT_FALSE(is_ready_at_once());
}

TEST_F(OwnRestart, WaitsIfAnotherBootHasUsedTheDirectory) {
  end_boot();
  ASSERT_TRUE(is_ready_at_once());
  cluster.crash(3);
  cluster.crash(2);
  EXPECT_FALSE(is_ready_at_once());
}

TEST_F(OwnRestart, WaitsIfThePreviousBootWasStillWaiting) {
  cluster.crash(1);
  cluster.crash(3);
  put_back();
  end_boot();
  EXPECT_FALSE(is_ready_at_once());
}

TEST(OwnRestartOfACoordinator, IsFollowedByAnElectionAtOnce) {
  Cluster cluster({.change = [](NodeOptions& o) {
    o.witness_deadline = kDeadline;
    o.elections = Elections::kByElector;
    o.preference = {NodeId{1}};
  }});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).coordinating(); }));
  cluster.run_for(kDeadline);
  cluster.crash(3);
  cluster.member(1).options.previous_boot = cluster.node(1).as_previous_boot();
  cluster.restart(1);
  cluster.node(2).on_disconnect(NodeId{1});
  cluster.run_for(cluster.node(1).options().election_timeout / 3);
  EXPECT_TRUE(cluster.node(1).coordinating());
  EXPECT_FALSE(cluster.reached(Point::kCanvassRefused));
}

TEST(HeldFrames, AHeartbeatDoesNotReplaceAWrite) {
  Cluster cluster({.change = [](NodeOptions& o) {
    o.elections = Elections::kByElector;
    o.heartbeat_interval = Duration::milliseconds(10);
    o.preference = {NodeId{1}};
  }});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).coordinating(); }));
  cluster.run_for(Duration::seconds(1));
  cluster.crash(3);
  cluster.rule = [](const test::SentMessage& m) {
    return test::is_recall(m) ? test::Fate::kHold : test::Fate::kDeliver;
  };
  cluster.restart(2);
  const auto written = cluster.spawn(
      1, [](Node& node) { return node.log().current_writer().append(test::text("held"), {}); });
  cluster.run_for(Duration::milliseconds(30));
  ASSERT_FALSE(written->has_value());
  cluster.rule =
      test::drop([](const test::SentMessage& m) { return m.as<WriteRequest>() != nullptr; });
  cluster.release();
  cluster.run_for(Duration::milliseconds(30));
  EXPECT_TRUE(written->has_value() && (*written)->ok());
}

TEST(Watermarks, AreKeptOnDisk) {
  Cluster cluster({.members = 4, .change = [](NodeOptions& o) { o.witness_deadline = kDeadline; }});
  ASSERT_TRUE(cluster.elect(1).ok());
  std::vector<ListedMember> three = cluster.node(1).members().describe().members;
  three.pop_back();
  cluster.node(1).act([&] {
    cluster.node(1).scheduler().spawn(
        [&] { maybe(cluster.node(1).change_members(three, std::nullopt, kDeadline * 10).ok()); });
  });
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(2).members().version() > 1; }));
  cluster.run_for(Duration::seconds(2));
  const test::ToyImage copy = cluster.member(2).image;
  ASSERT_TRUE(cluster.append(1, "new").ok());
  cluster.run_for(Duration::seconds(2));
  for (const std::uint8_t id : {1, 2, 3})
    cluster.crash(id);
  cluster.member(2).image = copy;
  for (const std::uint8_t id : {1, 2, 3})
    cluster.boot(id);
  cluster.run_for(Duration::seconds(2));
  EXPECT_EQ(cluster.trace.count(NodeId{2}, EventKind::kOlderCopy), 1);
}

class Marks : public testing::Test {
 protected:
  void SetUp() override {
    cluster.run_for(kDeadline);
    ASSERT_TRUE(cluster.elect(1).ok());
    ASSERT_TRUE(cluster.append(1, "old").ok());
    cluster.run_for(Duration::seconds(2));
  }

  void put_back(std::uint8_t id, const test::ToyImage& copy) {
    cluster.crash(id);
    cluster.member(id).image = copy;
    cluster.boot(id);
  }

  int noticed(std::uint8_t id) const {
    return cluster.trace.count(NodeId{id}, EventKind::kOlderCopy);
  }

  // `fetch_bytes_max` is so small that a reply has room for only one vote.
  Cluster cluster{{.empty = {}, .change = [](NodeOptions& o) {
                     o.witness_deadline = kDeadline;
                     o.fetch_bytes_max = 1;
                   }}};
};

TEST_F(Marks, ACoordinatorGetsBackItsOwnLastVotes) {
  const test::ToyImage copy = cluster.member(1).image;
  cluster.rule = test::drop([](const test::SentMessage& m) {
    return m.from == NodeId{1} && (m.to == NodeId{3} || m.as<WriteRequest>() == nullptr);
  });
  const auto first = cluster.start_append(1, "a");
  const auto second = cluster.start_append(1, "b");
  ASSERT_TRUE(cluster.wait(first).ok() && cluster.wait(second).ok());
  cluster.rule = {};
  put_back(1, copy);
  cluster.run_for(kDeadline);
  EXPECT_EQ(noticed(1), 0);
  cluster.crash(2);
  ASSERT_TRUE(cluster.elect(3).ok());
  EXPECT_EQ(cluster.texts(3, 1, 3), (std::vector<std::string>{"old", "a", "b"}));
}

TEST_F(Marks, ABacklogOfFramesPromptsOneRecall) {
  cluster.rule = test::drop([](const test::SentMessage& m) { return m.to == NodeId{2}; });
  cluster.restart(2);
  cluster.run_for(kDeadline * 2);
  int recalls = 0;
  cluster.rule = test::drop([&](const test::SentMessage& m) {
    recalls += m.from == NodeId{2} && m.as<RecallRequest>() != nullptr ? 1 : 0;
    return true;
  });
  const Frame frame = Codec().encode(Envelope{.cluster = cluster.node(2).options().cluster,
                                              .log = cluster.node(2).options().log,
                                              .config = cluster.node(2).members().founders(),
                                              .sender = NodeId{1},
                                              .boot = {7},
                                              .version = 1,
                                              .body = ChosenNotice{},
                                              .count = 99});
  for (int round = 1; round <= 2; ++round) {
    for (int i = 0; i < 100; ++i)
      cluster.deliver(NodeId{2}, frame);
    cluster.run_for(cluster.node(2).options().resend_min);
    EXPECT_EQ(recalls, round);
  }
}

// Member 1 has crashed with votes that only member 3 shares, and each of them needs a reply.
class ManyVotes : public Marks {
 protected:
  static constexpr int kVotes = 8;

  void SetUp() override {
    Marks::SetUp();
    const test::ToyImage copy = cluster.member(1).image;
    cluster.rule = test::drop([](const test::SentMessage& m) {
      return m.from == NodeId{1} && (m.to == NodeId{2} || m.as<WriteRequest>() == nullptr);
    });
    std::vector<decltype(cluster.start_append(1, ""))> appends;
    for (int i = 0; i < kVotes; ++i)
      appends.push_back(cluster.start_append(1, "a"));
    for (const auto& append : appends)
      ASSERT_TRUE(cluster.wait(append).ok());
    cluster.crash(1);
    cluster.member(1).image = copy;
  }

  static bool asks_for_more(const test::SentMessage& m) {
    return m.as<RecallRequest>() != nullptr && m.as<RecallRequest>()->from != Position{};
  }

  int votes_returned() { return cluster.trace.reached[Point::kVoteReturned]; }

  void boot_with_each_frame_twice() {
    cluster.rule = [this](const test::SentMessage& m) {
      requests += asks_for_more(m) ? 1 : 0;
      return test::Fate::kTwice;
    };
    cluster.boot(1);
    cluster.run_for(kDeadline);
  }

  int requests = 0;
};

TEST_F(ManyVotes, AreAskedForOnceAlthoughEachFrameArrivesTwice) {
  boot_with_each_frame_twice();
  EXPECT_EQ(votes_returned(), kVotes);
  EXPECT_EQ(requests, kVotes - 1);
}

// Each request now seems lost before its reply arrives.  At most one request for each `resend_min`
// may start again from an earlier vote.
TEST_F(ManyVotes, DoNotMultiplyIfTheRoundTripIsLongerThanTheTimeToResend) {
  constexpr int kResendsPerRoundTrip = 2;
  cluster.member(1).options.resend_min = Duration::milliseconds(1);
  boot_with_each_frame_twice();
  EXPECT_EQ(votes_returned(), kVotes);
  EXPECT_GT(requests, kVotes - 1);
  EXPECT_LE(requests, kResendsPerRoundTrip * kVotes * kVotes);
}

TEST_F(ManyVotes, AreAskedForAgainIfARequestIsLost) {
  cluster.rule =
      test::drop([&](const test::SentMessage& m) { return asks_for_more(m) && ++requests == 3; });
  cluster.boot(1);
  cluster.run_for(kDeadline);
  EXPECT_EQ(votes_returned(), kVotes);
}

TEST_F(Marks, ACopyIsNoticedAfterTheDeadlineAndAfterRestarts) {
  const test::ToyImage copy = cluster.member(2).image;
  ASSERT_TRUE(cluster.append(1, "new").ok());
  cluster.run_for(kDeadline);
  cluster.rule = Cluster::isolate(2);
  put_back(2, copy);
  for (int restart = 0; restart < 10; ++restart)
    cluster.restart(2);
  cluster.restart(1);
  cluster.restart(3);
  cluster.run_for(kDeadline * 3);
  ASSERT_TRUE(cluster.node(2).is_ready());
  const int promises = cluster.trace.count(NodeId{2}, EventKind::kPromised);
  cluster.rule = {};
  cluster.start_elect(1);
  ASSERT_TRUE(cluster.run_until([&] { return noticed(2) == 1; }));
  EXPECT_EQ(cluster.trace.count(NodeId{2}, EventKind::kPromised), promises);
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.image(2).metadata().status == Status::kVoting; }));
  EXPECT_NE(cluster.image(2).metadata().incarnation, Incarnation{});
}

TEST_F(Marks, AGoodDirectoryPassesAfterAnyNumberOfUnseenRestarts) {
  for (std::size_t restarts = Lineage::kBootsMax - 1; restarts <= Lineage::kBootsMax + 1;
       ++restarts) {
    cluster.rule = Cluster::isolate(2);
    for (std::size_t i = 0; i < restarts; ++i)
      cluster.restart(2);
    cluster.rule = Cluster::isolate(3);
    EXPECT_TRUE(cluster.append(1, "new").ok());
  }
  EXPECT_EQ(noticed(2), 0);
}

TEST_F(Marks, ARecoveredMemberHasMarksOfMembersThatItHasNotMet) {
  Cluster five({.members = 5, .empty = {}});
  ASSERT_TRUE(five.elect(1).ok());
  five.run_for(kDeadline);
  five.crash(5);
  five.wipe(2);
  ASSERT_TRUE(five.run_until([&] { return five.image(2).metadata().status == Status::kVoting; }));
  EXPECT_TRUE(five.image(2).metadata().marks.contains(NodeId{5}));
}

TEST_F(Marks, AMemberWithoutAListTakesNoWatermarkFromARunningCopy) {
  cluster.rule = Cluster::isolate(3);
  cluster.wipe(3);
  cluster.run_for(kDeadline);
  const Envelope of_copy{.cluster = cluster.node(2).options().cluster,
                         .log = cluster.node(2).options().log,
                         .config = cluster.node(2).members().founders(),
                         .sender = NodeId{2},
                         .boot = {7},
                         .version = 1,
                         .body = WatermarkNotice{{.end = Position{99}}},
                         .count = 99};
  cluster.node(3).on_frame(Codec().encode(of_copy));
  EXPECT_FALSE(cluster.reached(Point::kFrameForeign));
  EXPECT_TRUE(cluster.node(3).watermarks().empty());
}

}  // namespace
}  // namespace holdfast
