#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using test::Fate;
using test::idle;
using test::SentMessage;
using ::testing::ElementsAre;
using ::testing::SizeIs;
using Kind = ReadError::Kind;

TEST(Reads, ReaderErrorsNameTheirPosition) {
  Cluster cluster;
  EXPECT_EQ(cluster.read(1, 0, 0).error().kind, Kind::kPastEnd) << "an empty log";
  ASSERT_TRUE(cluster.elect(1).ok());
  for (int i = 1; i <= 4; ++i)
    ASSERT_EQ(cluster.append(1, std::to_string(i)).outcome, Outcome::kOk);
  EXPECT_EQ(cluster.read(1, 3, 2).error().kind, Kind::kBadRange);
  const auto past = cluster.read(1, 3, 5);
  EXPECT_EQ(past.error().kind, Kind::kPastEnd);
  EXPECT_EQ(past.error().position, Position{5});
  ASSERT_EQ(cluster.truncate(1, Position{2}).outcome, Outcome::kOk);
  idle(cluster);
  const auto truncated = cluster.read(1, 1, 4);
  EXPECT_EQ(truncated.error().kind, Kind::kTruncated);
  EXPECT_THAT(truncated.error().text(), ::testing::HasSubstr("truncated position (position 1)"));
  EXPECT_THAT(cluster.texts(1, 2, 5), ElementsAre("2", "3", "4")) << "the TRUNCATE is no entry";
}

TEST(Reads, AReadOfAPendingEntryFails) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = [](const SentMessage& m) {
    return m.as<WriteReply>() ? Fate::kDrop : Fate::kDeliver;
  };
  cluster.start_append(1, "a");
  cluster.run_for(Duration::milliseconds(10));
  const auto pending = cluster.read(2, 0, 1);
  EXPECT_EQ(pending.error().kind, Kind::kPending);
  EXPECT_EQ(pending.error().position, Position{1});
}

TEST(Reads, HolesAreReportedAlsoAtTheTailOfTheRange) {
  Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.rule = [](const SentMessage& m) {
    if (m.to.value != 3) return Fate::kDeliver;
    if (m.as<FetchReply>()) return Fate::kDrop;
    const auto* write = m.as<WriteRequest>();
    return write && write->position.value >= 2 && write->position.value <= 3 ? Fate::kDrop
                                                                             : Fate::kDeliver;
  };
  for (int i = 1; i <= 4; ++i)
    ASSERT_EQ(cluster.append(1, std::to_string(i)).outcome, Outcome::kOk);
  idle(cluster);
  for (const std::uint64_t to : {2, 3, 4}) {
    const auto missing = cluster.read(3, 0, to);
    ASSERT_FALSE(missing) << to;
    EXPECT_EQ(missing.error().kind, Kind::kMissing) << to;
    EXPECT_EQ(missing.error().position, Position{2}) << to;
  }
  EXPECT_THAT(cluster.texts(3, 0, 1), ElementsAre("1"));
  EXPECT_THAT(cluster.texts(3, 4, 4), ElementsAre("4"));
}

TEST(Reads, AReadThatATruncationOvertakesFailsAsTruncated) {
  Cluster cluster({.window = 1});
  ASSERT_TRUE(cluster.elect(1).ok());
  for (int i = 1; i <= 20; ++i)
    ASSERT_EQ(cluster.append(1, std::to_string(i)).outcome, Outcome::kOk);
  idle(cluster);
  cluster.hold_disk(1);
  const auto read =
      cluster.spawn(1, [](Node& n) { return n.log().reader().read(Position{1}, Position{20}); });
  cluster.run_for(Duration::milliseconds(5));
  ASSERT_FALSE(read->has_value()) << "it waits for the disk";
  const auto truncated =
      cluster.spawn(1, [&](Node&) { return cluster.writer(1).truncate(Position{15}); });
  cluster.wait(truncated);
  cluster.member(1).disk.complete(Lane::kCommit);
  cluster.run_for(Duration::milliseconds(5));
  cluster.member(1).disk.complete(Lane::kCommit);
  ASSERT_EQ(cluster.image(1).begin().position, Position{15});
  cluster.free_disk(1);
  EXPECT_EQ(cluster.wait(read).error().kind, Kind::kTruncated);
  EXPECT_TRUE(cluster.reached(Point::kReadRaced));
}

TEST(Reads, AReadThatFindsATombstoneOfWhichMemoryDoesNotKnowYetFails) {
  Cluster cluster({.window = 1});
  ASSERT_TRUE(cluster.elect(1).ok());
  // Member 3 gets all appends except those at positions 1 and 2.
  cluster.rule = [](const SentMessage& m) {
    if (m.to.value != 3) return Fate::kDeliver;
    const auto* write = m.as<WriteRequest>();
    const bool lost = write && (write->position <= Position{2} || write->position >= Position{13});
    return lost || m.as<FetchReply>() ? Fate::kDrop : Fate::kDeliver;
  };
  for (int i = 1; i <= 12; ++i)
    ASSERT_EQ(cluster.append(1, std::to_string(i)).outcome, Outcome::kOk);
  ASSERT_EQ(cluster.truncate(1, Position{4}).outcome, Outcome::kOk);
  cluster.run_for(Duration::milliseconds(800));
  ASSERT_TRUE(cluster.image(3).on_disk_only(Position{3}));
  cluster.hold_disk(3);
  const auto read =
      cluster.spawn(3, [](Node& n) { return n.log().reader().read(Position{3}, Position{3}); });
  cluster.rule = {};
  test::ToyDisk& disk = cluster.member(3).disk;
  ASSERT_TRUE(cluster.run_until([&] { return disk.waiting(Lane::kCommit) > 0; }));
  ASSERT_FALSE(read->has_value());
  disk.run(Lane::kCommit);
  ASSERT_TRUE(cluster.member(3).image.records.at(Position{3}).value->tombstone);
  disk.complete(Lane::kBulk);
  EXPECT_EQ(cluster.wait(read).error().kind, Kind::kTruncated);
  cluster.free_disk(3);
  idle(cluster);
  EXPECT_EQ(cluster.image(3).begin().position, Position{4});
}

TEST(Reads, ReadsSpanMemoryAndDiskInSeveralPieces) {
  Cluster cluster({.window = 2, .change = [](NodeOptions& o) { o.fetch_bytes_max = 5; }});
  ASSERT_TRUE(cluster.elect(1).ok());
  for (int i = 1; i <= 40; ++i)
    ASSERT_EQ(cluster.append(1, std::to_string(i)).outcome, Outcome::kOk);
  const auto texts = cluster.texts(1, 0, 40);
  ASSERT_THAT(texts, SizeIs(40));
  for (int i = 1; i <= 40; ++i)
    EXPECT_EQ(texts[static_cast<std::size_t>(i) - 1], std::to_string(i));
}

}  // namespace
}  // namespace holdfast
