#include "properties/safety/lists.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

// In a set of ids, bit n stands for member n.
constexpr std::uint64_t kAll = 0b1110;

void changed(EventScript& run, std::uint8_t node, std::uint64_t version, std::uint64_t ids) {
  run.event(node, EventKind::kMembersChanged, {version, version * 100 + ids, ids, 0, 0, 0});
}

void confirmed(EventScript& run, std::uint8_t node, std::uint64_t upto) {
  run.event(node, EventKind::kSettled, {ballot(5).value, upto, 1});
}

void written(EventScript& run, std::uint64_t position) {
  constexpr std::uint64_t kList = 4 | static_cast<std::uint64_t>(ValueType::kNop) << 8;
  run.event(1, EventKind::kProposed, {position, ballot(5).value, kList, 99});
}

class ListsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    run_.boot_all();
    run_.append(1, 0);
    run_.electing(1, ballot(5));
    run_.elected(1, ballot(5), 0);
  }

  EventScript run_;
};

TEST_F(ListsTest, a_quorum_confirms_first) {
  confirmed(run_, 1, 0);
  confirmed(run_, 2, 0);
  written(run_, 1);
  EXPECT_EQ(run_.count("lists"), 0u) << run_.describe();
}

TEST_F(ListsTest, too_few_confirm) {
  confirmed(run_, 1, 0);
  written(run_, 1);
  EXPECT_EQ(run_.count("lists"), 1u);
  EXPECT_THAT(run_.describe(), HasSubstr("after 1 members confirmed"));
}

TEST_F(ListsTest, a_confirmation_for_an_earlier_change_does_not_count) {
  confirmed(run_, 1, 0);
  confirmed(run_, 2, 0);
  run_.append(2, 1);
  written(run_, 2);
  EXPECT_EQ(run_.count("lists"), 1u);
}

TEST_F(ListsTest, a_member_that_confirms_has_everything) {
  run_.choose(1, entry(2));
  run_.learned(1, 1, entry(2));
  confirmed(run_, 1, 1);
  EXPECT_EQ(run_.count("lists"), 0u);
  confirmed(run_, 2, 1);
  EXPECT_THAT(run_.describe(), HasSubstr("has not learned position 1"));
}

TEST_F(ListsTest, a_confirmation_from_a_lost_disk_does_not_count_with_who_knows) {
  confirmed(run_, 1, 0);
  run_.event(3, EventKind::kKnown, {1, 1, 1});
  confirmed(run_, 3, 0);
  written(run_, 1);
  EXPECT_THAT(run_.describe(), HasSubstr("had lost their disks since"));
}

TEST_F(ListsTest, two_lists_of_one_version) {
  changed(run_, 1, 1, kAll & ~2u);
  changed(run_, 2, 1, kAll & ~4u);
  EXPECT_THAT(run_.describe(), HasSubstr("two lists of version 1"));
}

TEST_F(ListsTest, two_members_at_a_time) {
  changed(run_, 1, 1, 0b1000);
  EXPECT_THAT(run_.describe(), HasSubstr("by 2 members"));
}

TEST_F(ListsTest, who_is_no_member_does_not_vote) {
  changed(run_, 3, 1, 0b0110);
  run_.accepted(3, 1, ballot(6), entry(2));
  EXPECT_THAT(run_.describe(), HasSubstr("of which it is not a member"));
}

}  // namespace
}  // namespace holdfast::properties
