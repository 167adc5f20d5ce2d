#include "properties/clients/exactly_once.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

TEST(ExactlyOnce, OneCallAtTwoPositions) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1));
  EXPECT_CLEAN(run);
  run.choose(1, entry(1));
  EXPECT_EQ(run.count("exactly_once"), 1u);
}

TEST(ExactlyOnce, TheClientRetriedItself) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1));
  run.append_returned(1, 1, Outcome::kUnknown);
  run.append_called(1, 2, entry(1));
  run.choose(1, entry(1));
  run.append_returned(1, 2, Outcome::kOk, 1);
  run.finish();
  EXPECT_EQ(run.found(), std::set<std::string>{"once_per_key"});
}

TEST(ExactlyOnce, MoreVotesForTheSamePositionAreOneDecision) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1));
  run.accepted(3, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(9, 3), entry(1));
  run.accepted(3, 0, ballot(9, 3), entry(1));
  EXPECT_CLEAN(run);
}

TEST(ExactlyOnce, AFailedAppendWasChosenAlready) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(0, entry(1));
  run.append_returned(1, 1, Outcome::kFailed);
  EXPECT_EQ(run.count("exactly_once"), 1u);
}

TEST(ExactlyOnce, AFailedAppendIsChosenLater) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_returned(1, 1, Outcome::kFailed);
  EXPECT_CLEAN(run);
  run.choose(0, entry(1));
  EXPECT_EQ(run.count("exactly_once"), 1u);
}

}  // namespace
}  // namespace holdfast::properties
