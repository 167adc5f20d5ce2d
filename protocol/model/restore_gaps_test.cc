#include "protocol/model/restore_gaps.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast {
namespace {

std::optional<RestoreGaps> gaps_with(const std::vector<std::uint64_t>& numbers) {
  return RestoreGaps::of_numbers(numbers);
}

RC_GTEST_PROP(RestoreGaps, GiveThePositionsOutsideThemDenseSlots, ()) {
  RestoreGaps gaps;
  Position end;
  for (int left = *rc::gen::inRange(0, 4); left > 0; --left) {
    const Position first = end + *rc::gen::inRange<std::uint64_t>(1, 5);
    end = first + *rc::gen::inRange<std::uint64_t>(1, 5);
    gaps.add({first, end.previous()});
  }
  RC_ASSERT(gaps_with(gaps.numbers()).value() == gaps);
  RC_ASSERT(gaps.slot_of(end).value == end.value);
  Position slot = gaps.slot_of({0});
  for (Position at; at <= end + 2; at = at.next()) {
    RC_ASSERT(gaps.slot_of(at).value == slot.value);
    if (gaps.around(at)) continue;
    RC_ASSERT(gaps.position_of(slot).value == at.value);
    slot = slot.next();
  }
}

TEST(RestoreGaps, LetAReaderGoOnOnlyFromTheirFirstPosition) {
  const RestoreGaps gaps = gaps_with({4, 99}).value();
  EXPECT_FALSE(gaps.around_start({4}));
  EXPECT_EQ(gaps.skip({4}), Position{100});
  EXPECT_EQ(gaps.around_start({5}), (Interval{{4}, {99}}));
  EXPECT_EQ(gaps.around_start({99}), (Interval{{4}, {99}}));
  EXPECT_FALSE(gaps.around_start({100}));
  EXPECT_EQ(gaps.count({2}, {101}), 3u);
}

TEST(RestoreGaps, AreKeptUpToTheEndOfABackup) {
  const RestoreGaps gaps = gaps_with({4, 99, 110, 199}).value();
  EXPECT_EQ(gaps.below({200}), gaps);
  EXPECT_EQ(gaps.below({109}), gaps_with({4, 99}));
}

TEST(RestoreGaps, RefuseRangesThatNoRestoreLeaves) {
  EXPECT_FALSE(gaps_with({4}));
  EXPECT_FALSE(gaps_with({0, 9}));
  EXPECT_FALSE(gaps_with({9, 4}));
  EXPECT_FALSE(gaps_with({4, 9, 10, 20}));
  EXPECT_FALSE(gaps_with({4, Position::max().value}));
}

}  // namespace
}  // namespace holdfast
