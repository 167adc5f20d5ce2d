#include "properties/clients/real_time_order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

TEST(RealTimeOrder, ALaterAppendLandsBelow) {
  EventScript run;
  run.boot_all();
  run.choose(0, Value::nop());
  run.append(1, 1);
  run.append_called(2, 2, entry(2));
  run.append_returned(2, 2, Outcome::kOk, 0);
  EXPECT_EQ(run.count("real_time_order"), 1u);
}

TEST(RealTimeOrder, AnAppendOfUnknownOutcomeIsOvertaken) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_returned(1, 1, Outcome::kUnknown);
  run.append_called(1, 2, entry(2));
  run.choose(0, entry(2));
  run.choose(1, entry(1));
  EXPECT_THAT(run.describe(), HasSubstr("another call of the same machine or stream"));
}

TEST(RealTimeOrder, AnUnacknowledgedAppendIsChosenBelow) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.choose(1, entry(1));
  run.choose(0, Value::nop());
  run.append_returned(1, 1, Outcome::kOk, 1);
  run.append_called(2, 2, entry(2));
  run.accepted(1, 0, ballot(7, 2), entry(2));
  run.accepted(2, 0, ballot(7, 2), entry(2));
  EXPECT_EQ(run.count("real_time_order"), 1u);
}

TEST(RealTimeOrder, AnAppendThatBeganBeforeMayLandBelow) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_called(2, 2, entry(2));
  run.choose(0, entry(1));
  run.choose(1, entry(2));
  run.append_returned(2, 2, Outcome::kOk, 1);
  run.append_returned(1, 1, Outcome::kOk, 0);
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(RealTimeOrder, AcknowledgedAboveAGap) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_called(1, 2, entry(2));
  run.accepted(1, 0, ballot(5), entry(1));
  run.choose(1, entry(2));
  run.append_returned(1, 2, Outcome::kOk, 1);
  EXPECT_EQ(run.count("real_time_order"), 1u);
  EXPECT_THAT(run.describe(), HasSubstr("position 0 is not chosen"));
}

TEST(RealTimeOrder, ChosenOutOfOrderInAWindowIsFine) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_called(1, 2, entry(2));
  run.choose(1, entry(2));
  run.choose(0, entry(1));
  run.append_returned(1, 1, Outcome::kOk, 0);
  run.append_returned(1, 2, Outcome::kOk, 1);
  run.finish();
  EXPECT_CLEAN(run);
}

TEST(RealTimeOrder, ANodesAppendsSwapPlaces) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.append_called(1, 2, entry(2));
  run.choose(0, entry(2));
  run.choose(1, entry(1));
  EXPECT_EQ(run.count("real_time_order"), 1u);
}

TEST(RealTimeOrder, ARetryOfAnUnknownOutcomeMayBeFoundAtTheFirstPlace) {
  EventScript run;
  run.boot_all();
  run.append_called(1, 1, entry(1));
  run.accepted(1, 0, ballot(5), entry(1));
  run.append_returned(1, 1, Outcome::kUnknown);
  run.append_called(2, 2, entry(2));
  run.choose(1, entry(2), ballot(6));
  run.append_called(2, 3, entry(1));
  run.accepted(2, 0, ballot(7, 2), entry(1));
  run.accepted(3, 0, ballot(7, 2), entry(1));
  run.append_returned(2, 2, Outcome::kOk, 1);
  run.finish();
  EXPECT_CLEAN(run);
}

}  // namespace
}  // namespace holdfast::properties
