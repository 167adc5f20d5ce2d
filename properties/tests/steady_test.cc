#include "properties/liveness/steady.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

void elected(EventScript& run, std::uint8_t node, std::uint64_t round) {
  run.event(node, EventKind::kElecting, {ballot(round, node).value});
  run.event(node, EventKind::kElected, {ballot(round, node).value, 0});
}

void stepped_down(EventScript& run, std::uint8_t node, std::uint64_t round) {
  run.event(node, EventKind::kSteppedDown, {ballot(round, node).value, 1});
}

// Time passes only with events, so this function emits some that the judge ignores.
void pass_time(EventScript& run, int events) {
  for (int i = 0; i < events; ++i)
    run.event(3, EventKind::kCanvassing, {0});
}

TEST(Steady, OneElectionMoreThanAllowed) {
  EventScript run;
  run.boot_all();
  run.judge_set().steady()->allow({.elections_max = 2});
  elected(run, 1, 5);
  stepped_down(run, 1, 5);
  elected(run, 2, 6);
  EXPECT_EQ(run.count("steady"), 0u);
  stepped_down(run, 2, 6);
  elected(run, 1, 7);
  EXPECT_EQ(run.count("steady"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("election 3 of the run"));
  EXPECT_EQ(run.judge_set().verdict().violations().back().failure, FailureClass::kLiveness);
}

TEST(Steady, WithoutLimitsNothingIsChurn) {
  EventScript run;
  run.boot_all();
  for (std::uint64_t round = 5; round < 50; ++round) {
    elected(run, 1, round);
    stepped_down(run, 1, round);
    pass_time(run, 100);
  }
  EXPECT_EQ(run.count("steady"), 0u);
  EXPECT_EQ(run.judge_set().steady()->elections(), 45u);
}

// Every event takes a microsecond, so the allowed 50,000 ns without a coordinator are 50 events.
TEST(Steady, NobodyCoordinatesForTooLong) {
  EventScript run;
  run.boot_all();
  run.judge_set().steady()->allow({.leaderless_ns_max = 50'000});
  elected(run, 1, 5);
  pass_time(run, 100);
  stepped_down(run, 1, 5);
  pass_time(run, 40);
  elected(run, 2, 6);
  EXPECT_EQ(run.count("steady"), 0u);
  run.crash(2);
  pass_time(run, 60);
  elected(run, 1, 7);
  EXPECT_EQ(run.count("steady"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("there was no coordinator"));
}

TEST(Steady, ADeposedCoordinatorThatDoesNotKnowYetIsNoGap) {
  EventScript run;
  run.boot_all();
  run.judge_set().steady()->allow({.leaderless_ns_max = 10'000});
  elected(run, 1, 5);
  elected(run, 2, 6);
  run.crash(2);
  pass_time(run, 5);
  stepped_down(run, 1, 5);
  pass_time(run, 20);
  run.judge_set().finish();
  EXPECT_EQ(run.count("steady"), 1u);
}

TEST(Steady, AfterTheCoreIsHealedNothingCounts) {
  EventScript run;
  run.boot_all();
  run.judge_set().steady()->allow({.elections_max = 1});
  elected(run, 1, 5);
  const std::vector<NodeId> core{{1}, {2}};
  run.judge_set().on_heal(core);
  elected(run, 2, 6);
  EXPECT_EQ(run.count("steady"), 0u);
}

}  // namespace
}  // namespace holdfast::properties
