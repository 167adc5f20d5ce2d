#include "properties/liveness/whole_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

// Positions 0 to 2 are acknowledged, and node 3 must read them.
EventScript awaiting_a_read() {
  EventScript run;
  run.boot_all();
  for (std::uint64_t p = 0; p < 3; ++p)
    run.append(p + 1, p);
  run.judge_set().whole_log()->require_read({3});
  return run;
}

TEST(WholeLog, OnlyASuccessfulReadOfEverythingByThatNodeCounts) {
  EventScript run = awaiting_a_read();
  WholeLog& judge = *run.judge_set().whole_log();
  run.read(2, 10, {{0}, {2}}, {{0, 1}, {1, 2}, {2, 3}});
  run.read(3, 11, {{0}, {1}}, {{0, 1}, {1, 2}});
  run.read(3, 12, {{1}, {2}}, {{1, 2}, {2, 3}});
  EXPECT_CLEAN(run);
  run.read(3, 13, {{0}, {2}}, {}, Outcome::kFailed);
  EXPECT_TRUE(judge.awaits({3}));
  judge.report_missing_reads();
  EXPECT_EQ(run.count("whole_log"), 1u);
  EXPECT_THAT(run.describe(), testing::HasSubstr("position 2 was acknowledged"));
}

TEST(WholeLog, LaterEntriesAndTruncatedOnesAreNotRequired) {
  EventScript run = awaiting_a_read();
  WholeLog& judge = *run.judge_set().whole_log();
  run.append(4, 3);
  run.truncate(5, 1, 4);
  EXPECT_EQ(judge.end(), Position{2});
  run.read(3, 10, {{1}, {2}}, {{1, 2}, {2, 3}});
  EXPECT_TRUE(judge.done());
  judge.report_missing_reads();
  EXPECT_CLEAN(run);
}

TEST(WholeLog, AFinalReadThatSkipsAnAcknowledgedEntryIsAViolation) {
  EventScript run = awaiting_a_read();
  run.read(3, 10, {{0}, {2}}, {{0, 1}, {2, 3}});
  EXPECT_EQ(run.count("no_holes"), 1u);
}

TEST(WholeLog, WhatIsLearnedAgainAfterABootDoesNotCountAsStored) {
  for (const std::uint64_t last_stored : {1u, 2u}) {
    EventScript run = awaiting_a_read();
    run.crash(3);
    Directory directory;
    directory.learned = {{0, last_stored}};
    run.boot(3, directory);
    if (last_stored < 2) run.learned(3, 2, entry(3));
    run.judge_set().whole_log()->check_stored({3});
    EXPECT_EQ(run.count("whole_log"), last_stored < 2 ? 1u : 0u) << run.describe();
  }
}

}  // namespace
}  // namespace holdfast::properties
