// The text of a violation names the event that it contradicts.

#include <cctype>
#include <string>

#include <gtest/gtest.h>

#include "protocol/model/read_error.h"

#include "properties/tests/event_script_for_test.h"

namespace holdfast::properties {
namespace {

// Succeeds if the text of the property's first violation contains `words`, with no digit after
// them.
testing::AssertionResult says(EventScript& run,
                              std::string_view property,
                              const std::string& words) {
  for (const Violation& violation : run.judge_set().verdict().violations()) {
    if (violation.property != property) continue;
    const std::string text = violation.text + ".";
    const std::size_t at = text.find(words);
    if (at != std::string::npos && std::isdigit(text[at + words.size()]) == 0)
      return testing::AssertionSuccess();
    break;
  }
  return testing::AssertionFailure() << "no '" << words << "' of " << property << " in\n"
                                     << run.describe();
}

EventScript booted() {
  EventScript run;
  run.boot_all();
  return run;
}

TEST(Claim, APromiseAndAVoteThatAreNotOnTheDisk) {
  EventScript run = booted();
  run.promises_are_told();
  run.promised(2, ballot(3, 2));
  const std::string promise = run.last();
  run.accepted(2, 0, ballot(2), entry(1));
  EXPECT_TRUE(says(run, "monotonic", "below the promise 3.0.2 made" + promise));

  EventScript lost = booted();
  lost.accepted(2, 0, ballot(1), entry(1));
  lost.accepted(2, 0, ballot(3, 2), entry(1));
  const std::string vote = lost.last();
  lost.accepted(2, 0, ballot(3, 2), entry(1));
  lost.crash(2);
  lost.boot(2, {.records = {{0, ballot(3, 2), ballot(1), entry(1)}}});
  EXPECT_TRUE(says(lost, "monotonic", "vote 1.0.1, but the vote of ballot 3.0.2 was sent" + vote));
}

TEST(Claim, TwoValuesAtOnePosition) {
  EventScript run = booted();
  run.accepted(1, 0, ballot(5), entry(1));
  const std::string first_vote = run.last().substr(4);
  run.accepted(2, 0, ballot(5), entry(1));
  const std::string chosen = run.last();
  run.choose(0, entry(2), ballot(6));
  EXPECT_TRUE(says(run, "voting", "ballot 5.0.1 (first vote: " + first_vote));
  EXPECT_TRUE(says(run, "agreement", chosen));
  run.learned(1, 0, entry(1));
  run.read(1, 9, {{0}, {0}}, {});
  EXPECT_TRUE(says(run, "no_holes", "was chosen" + chosen));
}

TEST(Claim, AnAcknowledgementThatIsOverlooked) {
  EventScript run = booted();
  run.append(1, 0);
  run.append(2, 1);
  const std::string acknowledged = "acknowledged" + run.last();
  const std::string at = run.last();
  run.electing(2, ballot(7, 2));
  run.elected(2, ballot(7, 2), 0);
  EXPECT_TRUE(says(run, "election_completeness", acknowledged));
  run.append(3, 1);
  EXPECT_TRUE(says(run, "real_time_order", acknowledged));
  EXPECT_TRUE(says(run, "history", acknowledged));
  EXPECT_TRUE(says(run, "durability", at));
}

TEST(Claim, AnAppendThatFailedOrIsThereAlready) {
  EventScript run = booted();
  run.append_called(1, 1, entry(1));
  run.append_returned(1, 1, Outcome::kFailed);
  const std::string failed = run.last();
  run.accepted(1, 0, ballot(5), entry(1));
  run.accepted(2, 0, ballot(5), entry(1));
  const std::string chosen = run.last();
  EXPECT_TRUE(says(run, "exactly_once", "failed" + failed));
  run.choose(1, entry(1));
  EXPECT_TRUE(says(run, "once_per_key", "position 0 got the key" + chosen));
}

TEST(Claim, WhatAReplicaHasLearnedOrTruncated) {
  EventScript run = booted();
  run.append(1, 0);
  run.choose(1, entry(2));
  run.learned(1, 1, entry(2));
  const std::string learned = run.last();
  run.event(1, EventKind::kReadCalled, {50, 0, 1});
  run.event(
      1, EventKind::kReadRefused, {50, static_cast<std::uint64_t>(ReadError::Kind::kMissing), 1});
  EXPECT_TRUE(says(run, "refusals", "it was learned" + learned));

  EventScript back = booted();
  back.append(1, 0);
  back.truncate_called(1, 2, 1);
  back.choose(1, Value::truncate({1}));
  back.begin(1, 1, 1);
  const std::string moved = back.last();
  back.crash(1);
  back.boot(1);
  EXPECT_TRUE(says(back, "truncation", "after 1 was reported" + moved));
}

TEST(Claim, TwoListsOfOneVersion) {
  EventScript run = booted();
  run.event(1, EventKind::kMembersChanged, {1, 77, 0b0110, 0, 0, 0});
  const std::string first = run.last();
  run.event(2, EventKind::kMembersChanged, {1, 78, 0b1100, 0, 0, 0});
  EXPECT_TRUE(says(run, "lists", "the other took effect" + first));
}

TEST(Claim, AJudgeFromElsewhereSaysItsOwnStake) {
  static constexpr PropertyInfo kOwn{
      .name = "own", .statement = "", .reference = "", .impact = "money"};

  struct Own : Judge {
    explicit Own(const JudgeContext& context) : Judge(kOwn, {EventKind::kBooted}, context) {}

    void on_event(const Event& e) override { violated(e, "it boots"); }
  };

  EventScript run;
  run.judge_set().add_judge(std::make_unique<Own>(run.judge_set().context()));
  run.boot(1);
  EXPECT_TRUE(says(run, "own", "it boots; impact: money"));
}

}  // namespace
}  // namespace holdfast::properties
