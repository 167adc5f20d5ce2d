// Tests the judges to which the simulation reports directly: truthful and conflict.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/replica_store.h"

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

using testing::HasSubstr;

constexpr std::int64_t kBound = 1'000'000'000;

TEST(Truthful, EachViewMayBeWrongForAWhile) {
  EventScript run;
  Truthful& judge = *run.judge_set().truthful();
  judge.allow(kBound);
  judge.look(0, {.status_says_yes = true});
  judge.look(kBound, {.status_says_yes = true});
  judge.excuse();
  judge.look(2 * kBound, {.status_says_yes = true});
  // Until now the status wrongly said that appends work.  Now it wrongly says that they do not.
  // The judge restarts its timer for each kind of wrong answer, so it reports no violation yet.
  judge.look(4 * kBound, {.acknowledged = true, .coordinator_is_ready = true});
  judge.look(6 * kBound, {.coordinator_is_ready = true});
  EXPECT_EQ(run.count("truthful"), 0u);
  judge.look(8 * kBound, {.coordinator_is_ready = true});
  EXPECT_THAT(run.describe(), HasSubstr("readiness has said that appends work, and none"));
}

TEST(Truthful, AFalseAlarmIsWrongAsWell) {
  EventScript run;
  run.judge_set().truthful()->allow(kBound);
  for (const std::int64_t now : {kBound, 3 * kBound})
    run.judge_set().truthful()->look(now, {.acknowledged = true, .coordinator_is_ready = true});
  EXPECT_THAT(run.describe(), HasSubstr("the status has said that appends do not work"));
}

std::size_t conflicts(std::uint64_t second_digest, std::optional<StoreError::Kind> stop) {
  EventScript run({{1}, {2}, {3}}, 2, Profile::kBeyond);
  run.judge_set().conflict()->watch();
  run.boot_all();
  const std::uint64_t flags = event_flags(Value::nop(), true);
  run.event(1, EventKind::kLearned, {0, flags, 7, 0});
  run.event(2, EventKind::kLearned, {0, flags, second_digest, 0});
  if (stop) run.event(1, EventKind::kStopped, {static_cast<std::uint64_t>(*stop)});
  run.judge_set().finish();
  return run.count("conflict");
}

TEST(Conflict, MustBeNoticedByName) {
  EXPECT_EQ(conflicts(7, std::nullopt), 0u);
  EXPECT_EQ(conflicts(8, std::nullopt), 1u);
  EXPECT_EQ(conflicts(8, StoreError::Kind::kIo), 1u);
  EXPECT_EQ(conflicts(8, StoreError::Kind::kConflict), 0u);
}

}  // namespace
}  // namespace holdfast::properties
