#include "properties/clients/times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

class TimesTest : public testing::Test {
 protected:
  static constexpr std::int64_t kSecond = 1'000'000'000;

  // Positions 1 and 2 are chosen at about the time 0.  The log is asked to keep each entry
  // until it is ten seconds old.
  TimesTest() {
    judge.watch();
    judge.asked_for_age(10 * kSecond);
    run.boot_all();
    for (const std::uint64_t position : {1, 2}) {
      run.append_called(1, position, entry(position));
      run.choose(position, entry(position));
    }
  }

  void begin_at(std::uint64_t position) {
    run.event(1, EventKind::kBegin, {position, kNoPosition});
  }

  void read(std::uint64_t position, std::int64_t time_ns) {
    judge.read(NodeId{1}, {Position{position}, {7, position}, time_ns}, 0);
  }

  EventScript run;
  Times& judge = *run.judge_set().times();
};

TEST_F(TimesTest, ATimeMayBeUnsureOnlyWhereAFaultExplainsIt) {
  judge.allow_doubt(Position{1});
  judge.read(NodeId{1}, {Position{1}, {7, 1}, -5 * kSecond, true}, 0);
  EXPECT_EQ(run.count("times"), 0u);
  judge.read(NodeId{1}, {Position{2}, {7, 2}, 0, true}, 0);
  EXPECT_THAT(run.describe(), testing::HasSubstr("position 2 is unsure, but no fault"));
}

TEST_F(TimesTest, AnEntryMayGoOnlyWhenItIsAsOldAsTheLimit) {
  run.wait(9 * kSecond);
  begin_at(2);
  EXPECT_THAT(run.describe(), testing::HasSubstr("retention removes position 1 after 900"));
  run.wait(kSecond);
  begin_at(3);
  EXPECT_EQ(run.count("times"), 1u);
}

TEST_F(TimesTest, AClientMayTruncateYoungEntries) {
  judge.asked_to_truncate(Position{2});
  begin_at(2);
  EXPECT_EQ(run.count("times"), 0u);
  begin_at(3);
  EXPECT_EQ(run.count("times"), 1u);
}

TEST_F(TimesTest, ATimeIsNeitherEarlyNorLate) {
  read(1, -2 * kSecond);
  EXPECT_THAT(run.describe(), testing::HasSubstr("before its append"));
  read(2, 2 * kSecond);
  EXPECT_THAT(run.describe(), testing::HasSubstr("2000 ms in the future"));
}

TEST_F(TimesTest, TimesDoNotFall) {
  read(1, kSecond);
  EXPECT_EQ(run.count("times"), 0u);
  read(2, 0);
  EXPECT_THAT(run.describe(), testing::HasSubstr("1000 ms before that of an earlier position"));
}

TEST_F(TimesTest, ASearchReturnsTheFirstEntryThatIsNewEnough) {
  read(1, 0);
  read(2, kSecond);
  const auto search_gives = [&](std::uint64_t position, std::uint64_t end) {
    judge.found(NodeId{1}, {kSecond, Position{1}, Position{end}, Position{position}});
  };
  search_gives(2, 3);
  search_gives(3, 2);
  EXPECT_EQ(run.count("times"), 0u);
  search_gives(1, 3);
  EXPECT_THAT(run.describe(), testing::HasSubstr("position 1 is too old"));
  search_gives(3, 3);
  EXPECT_EQ(run.count("times"), 2u);
}

}  // namespace
}  // namespace holdfast::properties
