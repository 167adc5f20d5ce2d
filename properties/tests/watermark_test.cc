#include "properties/safety/watermark.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

// Checks an event of node 1 against a watermark, the node's claim that it has promised no ballot
// above ballot(5) and has voted at no position above 3.
void compare_with_watermark(EventScript& run,
                            EventKind kind,
                            const std::vector<std::uint64_t>& words) {
  run.judge_set().watermark()->compare({.node = {1}, .kind = kind, .words = words, .bytes = {}},
                                       {.incarnation = {}, .promised = ballot(5), .end = {3}});
}

TEST(WatermarkJudge, AVoteAboveTheEndIsAViolationUnlessItsValueIsLearned) {
  EventScript run;
  run.boot_all();
  run.append(1, 5);
  for (const std::uint64_t position : {3u, 5u})
    compare_with_watermark(run, EventKind::kAccepted, {position, ballot(5).value, 0, 0});
  EXPECT_EQ(run.count("watermark"), 0u);
  compare_with_watermark(run, EventKind::kAccepted, {4, ballot(5).value, 0, 0});
  EXPECT_EQ(run.count("watermark"), 1u);
  EXPECT_THAT(run.describe(), testing::HasSubstr("its watermark ends at position 3"));
}

TEST(WatermarkJudge, OnlyPromisesForAllPositionsAreCompared) {
  EventScript run;
  run.boot_all();
  compare_with_watermark(run, EventKind::kPromised, {kNoPosition, ballot(5).value});
  compare_with_watermark(run, EventKind::kPromised, {2, ballot(6).value});
  EXPECT_CLEAN(run);
  compare_with_watermark(run, EventKind::kPromised, {kNoPosition, ballot(6).value});
  EXPECT_EQ(run.count("watermark"), 1u);
}

}  // namespace
}  // namespace holdfast::properties
