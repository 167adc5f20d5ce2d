#include "properties/liveness/no_holes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

// Positions 0 and 1 hold the entries 1 and 2, position 2 holds a NOP, and position 3 entry 3.
EventScript filled() {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.append(2, 1);
  run.choose(2, Value::nop());
  run.learn_all(2, Value::nop());
  run.append(3, 3);
  return run;
}

TEST(NoHoles, WholeAndPartialReadsAreClean) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {3}}, {{0, 1}, {1, 2}, {3, 3}});
  run.read(2, 11, {{1}, {2}}, {{1, 2}});
  run.read(3, 12, {{2}, {2}}, {});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(NoHoles, AnEntryIsMissingInTheMiddle) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {3}}, {{0, 1}, {3, 3}});
  EXPECT_EQ(run.count("no_holes"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("without position 1"));
}

TEST(NoHoles, AnEntryIsMissingAtTheTail) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {3}}, {{0, 1}, {1, 2}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, AReadPastTheLog) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {5}}, {{0, 1}, {1, 2}, {3, 3}});
  EXPECT_EQ(run.count("no_holes"), 2u);  // The range is neither learned nor chosen.
}

TEST(NoHoles, AnotherValue) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {1}}, {{0, 1}, {1, 3}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, AReportNamesTheCallerAndTheWrongField) {
  const auto report_of = [](const Value& read) {
    EventScript run = filled();
    run.event(1, EventKind::kReadCalled, {10, 1, 1}, "holdfast backup");
    run.judge_set().no_holes()->show_entry(read);
    run.event(1, EventKind::kReadEntry, {10, 1, read.digest()});
    run.event(1, EventKind::kReadReturned, {10, static_cast<std::uint64_t>(Outcome::kOk), 1, 1});
    return run.describe();
  };
  const std::string other_key = report_of(Value::append(entry(2).bytes, {8, 2}));
  EXPECT_THAT(other_key, HasSubstr("read 10 (holdfast backup) returned"));
  EXPECT_THAT(other_key, HasSubstr("its bytes are right, and its key is 8:2 in place of 7:2"));
  EXPECT_THAT(report_of(Value::append(entry(3).bytes, entry(2).key)),
              HasSubstr("its key is right, but its 7 bytes are not those that were appended"));
}

TEST(NoHoles, AnEntryWhereANopIs) {
  EventScript run = filled();
  run.read(1, 10, {{1}, {2}}, {{1, 2}, {2, 3}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, OutOfOrderTwiceAndOutOfRange) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {1}}, {{1, 2}, {0, 1}});
  EXPECT_EQ(run.count("no_holes"), 2u);  // Position 0 is first missing, and then out of order.
  run.read(1, 11, {{0}, {1}}, {{0, 1}, {0, 1}, {1, 2}});
  EXPECT_EQ(run.count("no_holes"), 3u);
  run.read(1, 12, {{0}, {1}}, {{0, 1}, {1, 2}, {3, 3}});
  EXPECT_EQ(run.count("no_holes"), 4u);
}

TEST(NoHoles, AFailedReadPromisesNothing) {
  EventScript run = filled();
  run.read(1, 10, {{0}, {3}}, {{0, 1}}, Outcome::kFailed);
  EXPECT_EQ(run.count("no_holes"), 0u) << run.describe();
}

TEST(NoHoles, WhatSaysHowFarAReadMayGoHasLearnedItAll) {
  for (const auto& [called, returned] :
       {std::pair(EventKind::kCatchupCalled, EventKind::kCatchupReturned),
        std::pair(EventKind::kBarrierCalled, EventKind::kBarrierReturned)}) {
    EventScript run = filled();
    run.append_called(1, 4, entry(4));
    run.choose(4, entry(4));
    run.learned(1, 4, entry(4));
    for (const std::uint8_t node : {1, 2}) {
      run.event(node, called, {10u + node});
      run.event(node, returned, {10u + node, 0, 4});
    }
    EXPECT_EQ(run.count("no_holes"), 1u) << run.describe();
  }
}

TEST(NoHoles, AReadOfAnUnlearnedPosition) {
  EventScript run = filled();
  run.append_called(1, 4, entry(4));
  run.choose(4, entry(4));
  run.learned(1, 4, entry(4));
  run.read(1, 10, {{3}, {4}}, {{3, 3}, {4, 4}});
  EXPECT_CLEAN(run);
  run.read(2, 11, {{3}, {4}}, {{3, 3}, {4, 4}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, AReadFromATruncatedPosition) {
  EventScript run = filled();
  run.truncate(9, 2, 4);
  run.read(1, 10, {{2}, {4}}, {{3, 3}});
  EXPECT_CLEAN(run);
  run.read(1, 11, {{1}, {4}}, {{1, 2}, {3, 3}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, TruncatedWhileAReadThatIsCompleteGoesOn) {
  EventScript run = filled();
  run.event(2, EventKind::kReadCalled, {10, 0, 1});
  run.event(2, EventKind::kReadEntry, {10, 0, entry(1).digest()});
  run.truncate(9, 2, 4);
  run.event(2, EventKind::kReadEntry, {10, 1, entry(2).digest()});
  run.event(2, EventKind::kReadReturned, {10, 0, 0, 1});
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(NoHoles, TruncatedWhileAReadLosesEntries) {
  EventScript run = filled();
  run.event(2, EventKind::kReadCalled, {10, 0, 3});
  run.truncate(9, 2, 4);
  run.event(2, EventKind::kReadEntry, {10, 3, entry(3).digest()});
  run.event(2, EventKind::kReadReturned, {10, 0, 0, 3});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, AnotherRangeThanAskedFor) {
  EventScript run = filled();
  run.event(2, EventKind::kReadCalled, {10, 0, 3});
  run.event(2, EventKind::kReadReturned, {10, 0, 2, 2});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(NoHoles, AReadDiesWithItsNode) {
  EventScript run = filled();
  run.event(2, EventKind::kReadCalled, {10, 0, 3});
  run.crash(2);
  run.event(2, EventKind::kReadReturned, {10, 0, 0, 3});
  EXPECT_EQ(run.count("no_holes"), 0u);
}

TEST(NoHoles, TwoReadsAtOnce) {
  EventScript run = filled();
  run.event(2, EventKind::kReadCalled, {10, 0, 0});
  run.event(3, EventKind::kReadCalled, {11, 1, 1});
  run.event(3, EventKind::kReadEntry, {11, 1, entry(2).digest()});
  run.event(2, EventKind::kReadEntry, {10, 0, entry(1).digest()});
  run.event(2, EventKind::kReadReturned, {10, 0, 0, 0});
  run.event(3, EventKind::kReadReturned, {11, 0, 1, 1});
  EXPECT_CLEAN(run);
}

}  // namespace
}  // namespace holdfast::properties
