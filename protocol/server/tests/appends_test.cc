#include "protocol/server/appends.h"

#include <vector>

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::protocol_server {
namespace {

class AppendAll : public ::testing::Test {
 protected:
  AppendAll() { EXPECT_TRUE(cluster_.elect(1).ok()); }

  // Appends the entries with the keys {7, first} to {7, last} in one request.
  std::vector<AppendOutcome> append(std::uint64_t first, std::uint64_t last, StreamOrder order) {
    AppendRequest request{
        .entry = test::text("x"), .key = {7, first}, .after = Position{0}, .order = order};
    for (std::uint64_t sequence = first + 1; sequence <= last; ++sequence)
      request.more.push_back({request.entry, {7, sequence}});
    return cluster_.wait(cluster_.spawn(
        1, [&](Node& node) { return append_all(node, cluster_.writer(1), request, {}); }));
  }

  test::Cluster cluster_;
};

TEST_F(AppendAll, AnEntryWaitsForTheOneBeforeIt) {
  const StreamOrder order{.follows = {7, 1}, .last_sequence = 3};
  for (const AppendOutcome& early : append(2, 3, order)) {
    ASSERT_TRUE(early.failed);
    EXPECT_EQ(early.failed->kind, ErrorKind::kMissing);
    EXPECT_FALSE(early.failed->position);
  }
  EXPECT_EQ(append(1, 1, {.last_sequence = 3})[0].position, Position{1});
  EXPECT_EQ(append(2, 3, order)[1].position, Position{3});
}

TEST_F(AppendAll, AnEntryDoesNotComeBehindLaterOnes) {
  ASSERT_EQ(append(2, 2, {})[0].position, Position{1});
  const auto again = append(1, 3, {.last_sequence = 3});
  ASSERT_TRUE(again[0].failed);
  EXPECT_EQ(again[0].failed->kind, ErrorKind::kMissing);
  EXPECT_EQ(again[0].failed->position, Position{1});
  EXPECT_EQ(again[1].position, Position{1});
  EXPECT_EQ(again[2].position, Position{2});
  EXPECT_EQ(append(1, 1, {})[0].position, Position{3}) << "an append outside a stream";
}

TEST_F(AppendAll, AnEntryDoesNotComeBehindOneInFlight) {
  const auto later = cluster_.spawn(1, [&](Node&) {
    return cluster_.writer(1).append(test::text("x"), {7, 2});
  });
  const auto late = append(1, 1, {.last_sequence = 2});
  ASSERT_TRUE(late[0].failed);
  EXPECT_EQ(late[0].failed->kind, ErrorKind::kMissing);
  EXPECT_FALSE(late[0].failed->position) << "the later entry may still fail";
  EXPECT_EQ(cluster_.wait(later).position, Position{1});
}

TEST_F(AppendAll, AKeyThatMayBeAmongLostEntriesIsRefused) {
  cluster_.node(1).log().take_time_from([] { return std::uint64_t{1000}; });
  ASSERT_FALSE(append(1, 1, {})[0].failed);
  for (const char* const entry : {"a", "b"})
    ASSERT_TRUE(cluster_.append(1, entry).ok());
  cluster_.run_for(Duration::seconds(5));
  cluster_.crash(3);
  for (const std::uint8_t id : {1, 2}) {
    cluster_.crash(id);
    test::ToyImage& disk = cluster_.member(id).image;
    for (auto& [position, record] : disk.records)
      record.learned = true;
    disk.records.erase({1});
    disk.metadata->lost.add({1});
    cluster_.boot(id);
    cluster_.node(id).lost_entries().allow_passing();
  }
  cluster_.run_for(Duration::seconds(5));
  ASSERT_TRUE(cluster_.elect(1).ok());
  const auto again = append(1, 1, {});
  ASSERT_TRUE(again[0].failed);
  EXPECT_EQ(again[0].failed->kind, ErrorKind::kNotReady);

  std::vector<KeyedEntry> filler(cluster_.node(1).options().key_positions, {test::text("x"), {}});
  cluster_.wait(
      cluster_.spawn(1, [&](Node&) { return cluster_.writer(1).append_many({}, filler); }));
  const auto late = append(1, 1, {});
  ASSERT_TRUE(late[0].failed);
  EXPECT_TRUE(late[0].failed->is_too_old);
}

TEST_F(AppendAll, AnUnknownKeyIsTooOldIfItMayBeTruncated) {
  ASSERT_TRUE(cluster_.append(1, "other").ok());
  ASSERT_TRUE(cluster_.truncate(1, {2}).ok());
  ASSERT_TRUE(
      cluster_.run_until([&] { return cluster_.image(1).begin().position == Position{2}; }));
  const auto late = append(1, 1, {});
  ASSERT_TRUE(late[0].failed);
  EXPECT_TRUE(late[0].failed->is_too_old);
}

}  // namespace
}  // namespace holdfast::protocol_server
