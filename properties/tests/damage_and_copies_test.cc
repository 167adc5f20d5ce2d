#include <array>
#include <cstdint>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "properties/rules/backups.h"
#include "properties/rules/copies.h"
#include "properties/rules/damage.h"
#include "properties/rules/reserved_rounds.h"
#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

TEST(Damage, AMemberThatIsSetToStopMustNotRebuild) {
  EventScript run;
  RepairCheck check;
  check.on_rebuilt(RepairCheck::Setting::kRebuild);
  check.report(run.judge_set(), {1});
  EXPECT_CLEAN(run);
  check.on_rebuilt(RepairCheck::Setting::kStop);
  check.report(run.judge_set(), {1});
  check.report(run.judge_set(), {1});
  EXPECT_EQ(run.count("repaired"), 1u);
  EXPECT_THAT(run.describe(), testing::HasSubstr("although it is set to stop"));
}

TEST(Damage, ARebuildMustKeepTheUsersFiles) {
  EventScript run;
  RepairCheck check;
  check.on_users_files_lost();
  check.on_rebuilt(RepairCheck::Setting::kRebuild);
  check.report(run.judge_set(), {1});
  EXPECT_EQ(run.count("repaired"), 1u);
  EXPECT_THAT(run.describe(), testing::HasSubstr("has lost the files"));
}

TEST(Damage, OnlyAFaultMayCorruptFiles) {
  EventScript run;
  check_stop(run.judge_set(), {1}, {.reason = "the disk is full"});
  check_stop(run.judge_set(), {1}, {.claims_corruption = true, .may_be_damaged = true});
  EXPECT_CLEAN(run);
  check_stop(run.judge_set(), {1}, {.reason = "bad block", .claims_corruption = true});
  EXPECT_EQ(run.count("no_abort"), 1u);
  EXPECT_THAT(run.describe(), testing::HasSubstr("no fault has damaged them: bad block"));
}

TEST(Damage, AWrongSummaryIsNotReportedAgainAsCorruption) {
  EventScript run;
  check_stop(run.judge_set(), {1}, {.has_wrong_summary = true, .claims_corruption = true});
  EXPECT_EQ(run.count("stored"), 1u);
  EXPECT_EQ(run.count("no_abort"), 0u);
}

TEST(Damage, ARescueOfSoundDisksMustFindEveryChosenEntry) {
  EventScript run;
  check_last_rescue(run.judge_set(), {.are_disks_sound = true});
  check_last_rescue(run.judge_set(), {.lacks_chosen_entry = true});
  EXPECT_CLEAN(run);
  check_last_rescue(run.judge_set(), {.are_disks_sound = true, .lacks_chosen_entry = true});
  check_last_rescue(run.judge_set(), {.wrong = "an entry is invented"});
  EXPECT_EQ(run.count("backups"), 2u);
}

TEST(Copies, EveryMemberWaitsItsTimeForAWitness) {
  const Duration deadline = Duration::seconds(1);
  EventScript run;
  check_wait(run.judge_set(), NodeId{1}, {.waited = deadline / 2, .deadline = deadline});
  check_wait(run.judge_set(), NodeId{1}, {.deadline = deadline, .had_fault = true});
  EXPECT_CLEAN(run);
  check_wait(run.judge_set(), NodeId{1}, {.waited = deadline / 3, .deadline = deadline});
  EXPECT_EQ(run.count("voting"), 1u);
}

TEST(Copies, OnlyAFaultLetsACopyStopWaitingForItsWitnesses) {
  const auto after = [](std::int64_t ms, WitnessWait wait) {
    wait.waited = Duration::milliseconds(ms);
    wait.deadline = Duration::milliseconds(600);
    return may_stop_waiting(wait);
  };
  EXPECT_FALSE(after(600, {}));
  EXPECT_TRUE(after(0, {.had_fault = true}));
  EXPECT_TRUE(after(540, {.had_each_witness_a_fault = true}));
  EXPECT_FALSE(after(539, {.had_each_witness_a_fault = true}));
  EXPECT_TRUE(after(600, {.were_frames_harmed = true}));
  EXPECT_FALSE(after(600, {.travel = Duration::milliseconds(100)}));
  EXPECT_TRUE(after(600, {.travel = Duration::milliseconds(101)}));
}

TEST(Copies, APromiseStartsABallotOnlyAtItsProposer) {
  const std::array<std::uint64_t, 2> words{0, ballot(5, 2).value};
  EXPECT_TRUE(starts_own_ballot({.node = {2}, .kind = EventKind::kPromised, .words = words}));
  EXPECT_FALSE(starts_own_ballot({.node = {1}, .kind = EventKind::kPromised, .words = words}));
  EXPECT_TRUE(starts_own_ballot({.node = {1}, .kind = EventKind::kElecting}));
}

TEST(Copies, ACopyMustNeitherPromiseNorAccept) {
  EventScript run;
  EXPECT_FALSE(check_event_of_copy(run.judge_set(), {.node = {1}, .kind = EventKind::kStatus}));
  EXPECT_CLEAN(run);
  for (const EventKind kind : {EventKind::kPromised, EventKind::kAccepted})
    EXPECT_TRUE(check_event_of_copy(run.judge_set(), {.node = {1}, .kind = kind}));
  EXPECT_EQ(run.count("voting"), 2u);
}

TEST(Copies, AMemberWithAGoodDirectoryKeepsItsVote) {
  EventScript run;
  check_loss_of_vote(run.judge_set(), {1}, {.is_listener = true});
  check_loss_of_vote(run.judge_set(), {1}, {.had_second_directory = true});
  EXPECT_CLEAN(run);
  check_loss_of_vote(run.judge_set(), {1}, {});
  EXPECT_EQ(run.count("voting"), 1u);
}

TEST(Copies, AMemberMustNotProposeInARoundOfAnEarlierBoot) {
  EventScript run;
  Metadata stored;
  stored.rounds_reserved = 5;
  ReservedRounds rounds;
  rounds.on_start(&stored);
  rounds.check_promise(run.judge_set(), {1}, {}, ballot(6, 1));
  rounds.check_promise(run.judge_set(), {1}, {}, ballot(5, 2));
  EXPECT_CLEAN(run);
  rounds.check_promise(run.judge_set(), {1}, {}, ballot(5, 1));
  EXPECT_EQ(run.count("restored"), 1u);
}

}  // namespace
}  // namespace holdfast::properties
