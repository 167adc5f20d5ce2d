#include "properties/safety/feeds.h"

#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

constexpr std::uint64_t kNop = 1 | static_cast<std::uint64_t>(ValueType::kNop) << 8;

// Machines 1 to 3 are members, and machines 4 to 6 are listeners.
class FeedsTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kLongest = 1'000'000'000;

  void SetUp() override {
    run_.boot_all();
    for (std::uint8_t node = 4; node <= 6; ++node) {
      run_.boot(node, {.status = Status::kEmpty});
      listens(node, 0, 1);
    }
    run_.judge_set().feeds()->allow_circles(kLongest);
  }

  // Reports that `node` copies the log from the node `upstream`, and is `depth` hops from the
  // members.  The event names both by the id of their data directory, here ten times the node id.
  void listens(std::uint8_t node, std::uint64_t upstream, std::uint64_t depth) {
    run_.event(node, EventKind::kListening, {node * 10u, upstream * 10, depth});
  }

  void learns(std::uint8_t node, std::uint64_t position) {
    run_.event(node, EventKind::kLearned, {position, kNop, 5, 0});
  }

  std::size_t objections() { return run_.count("feeds"); }

  EventScript run_;
};

TEST_F(FeedsTest, positions_come_one_after_the_other) {
  learns(4, 0);
  learns(4, 1);
  EXPECT_EQ(objections(), 0u) << run_.describe();
  learns(4, 3);
  EXPECT_EQ(objections(), 1u);
  EXPECT_THAT(run_.describe(),
              HasSubstr("learned position 3, but never had the position before it"));
}

// Members send learned entries to a machine as soon as a member list names it, even if the machine
// does not know that list yet.  So the judge must allow it to learn positions out of order.
TEST(Feeds, a_machine_that_joins_hears_of_it_in_any_order) {
  EventScript run({{1}, {2}, {3}, {4}}, 2, Profile::kBudget, 1 << 16, 3);
  for (std::uint8_t node = 1; node <= 3; ++node)
    run.boot(node);
  run.boot(4, {.status = Status::kEmpty});
  run.event(4, EventKind::kListening, {40, 10, 1});
  run.event(1, EventKind::kMembersChanged, {1, 99, 0b11110, 0, 0, 0});
  run.event(4, EventKind::kLearned, {3, kNop, 5, 0});
  EXPECT_EQ(run.count("feeds"), 0u) << run.describe();
}

TEST_F(FeedsTest, what_was_truncated_is_skipped) {
  learns(4, 0);
  run_.event(4, EventKind::kLearned, {7, kNop | 2, 5, 0});
  learns(4, 8);
  EXPECT_EQ(objections(), 0u) << run_.describe();
}

TEST_F(FeedsTest, nobody_has_more_listeners_than_places) {
  run_.event(2, EventKind::kFeeding, {2, 2});
  EXPECT_EQ(objections(), 0u) << run_.describe();
  run_.event(2, EventKind::kFeeding, {3, 2});
  EXPECT_EQ(objections(), 1u);
}

TEST_F(FeedsTest, a_circle_may_last_while_things_go_wrong) {
  listens(4, 5, 2);
  listens(5, 4, 2);
  run_.wait(10 * kLongest);
  learns(6, 0);
  EXPECT_EQ(objections(), 0u) << run_.describe();
}

TEST_F(FeedsTest, a_circle_ends_once_everything_works) {
  listens(4, 6, 2);
  listens(6, 5, 2);
  listens(5, 4, 2);
  run_.judge_set().on_heal(std::array{NodeId{1}, NodeId{2}, NodeId{4}, NodeId{5}, NodeId{6}});
  run_.wait(kLongest / 2);
  learns(6, 0);
  EXPECT_EQ(objections(), 0u) << run_.describe();
  run_.wait(kLongest);
  learns(6, 1);
  EXPECT_GE(objections(), 1u);
  EXPECT_THAT(run_.describe(), HasSubstr("in a cycle of upstreams"));
}

TEST_F(FeedsTest, a_circle_that_was_left_is_none) {
  listens(4, 5, 2);
  listens(5, 4, 2);
  run_.judge_set().on_heal(std::array{NodeId{1}, NodeId{2}, NodeId{4}, NodeId{5}});
  listens(5, 0, 1);
  run_.wait(10 * kLongest);
  learns(5, 0);
  EXPECT_EQ(objections(), 0u) << run_.describe();
}

}  // namespace
}  // namespace holdfast::properties
