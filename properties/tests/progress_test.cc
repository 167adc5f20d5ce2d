#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/facts/progress_report.h"
#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

TEST(ProgressReport, NamesStateLastEventAndWhatIsWaitedFor) {
  EventScript run;
  run.boot_all();
  run.append(1, 0);
  run.append_called(1, 2, entry(2));
  run.event(3, EventKind::kCatchingUp, {0, 9});
  run.crash(2);
  const auto report = progress_report(run.judge_set().facts());
  ASSERT_EQ(report.size(), 3u);
  EXPECT_EQ(report[0].waits_for.substr(0, 11), "operation 2");
  EXPECT_EQ(report[0].frontier, Position{1});
  EXPECT_FALSE(report[1].live);
  EXPECT_EQ(report[2].waits_for, "catch-up of [0, 9]");
  EXPECT_EQ(report[2].last_event, "catching_up");
  EXPECT_THAT(to_text(report), HasSubstr("member 2: down, VOTING"));
}

}  // namespace
}  // namespace holdfast::properties
