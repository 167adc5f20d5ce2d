#include "tools/holdfast-sim/base/play.h"

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "real/program/build.h"

#include "scenarios/log_subject.h"
#include "scenarios/run.h"
#include "tools/holdfast-sim/base/answer_log.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"

namespace holdfast::tools {
namespace {

using scenarios::RunHooks;
using scenarios::RunPlan;
using scenarios::RunResult;

// This constant is hashed with each seed to choose the seeds that are run a second time.
constexpr std::uint64_t kRepeats = 0x7265706561747300;  // "repeats"
constexpr std::uint64_t kTwiceOfHundred = 5;
constexpr std::uint64_t kAfreshOfHundred = 1;
// Rare nondeterminism may not show in one comparison, so up to this many pairs of runs are
// compared.
constexpr int kLooks = 3;

constexpr const char* kUserCauses =
    "\nThe same seed must give the same run.  Look in your code for an order by address (a "
    "map with pointers as keys),\nan uninitialised value, or a static variable that outlives a "
    "run.";
constexpr const char* kUserCausesAfresh =
    "\nThe same seed must give the same run in every process.  Look in your code for a static or "
    "global variable\nwhose initialiser draws a random number, reads the clock or the machine, or "
    "keeps a value of the first call,\nand for a result that depends on an address.";

}  // namespace

// The main() of a user's protocol may not pass its command line on to protocol_main(), so a new
// process might not run the command `replay`.
Repeats repeats_of(const scenarios::Subject& subject) {
  return subject.kind() == scenarios::Subject::Kind::kProtocol ? Repeats::kSomeHere
                                                               : Repeats::kSome;
}

SeedRecord Player::play(std::uint64_t seed, const Hooks& hooks) {
  const auto plan = plan_of(choice_, seed);
  if (!plan) {
    SeedRecord record;
    record.seed = seed;
    record.invalid = plan.error();
    return record;
  }
  if (hooks.begins_run) hooks.begins_run();
  const auto is_interrupted = [&] { return hooks.interrupted && hooks.interrupted(); };
  RunHooks run_hooks;
  run_hooks.interrupted = is_interrupted;
  run_hooks.at_violation = hooks.at_violation;
  const RunResult result = run_(*plan, stacks_, run_hooks);
  SeedRecord record = record_of(0, seed, result);
  if (record.failed() && !is_interrupted()) add_trail(record, *plan, stacks_);
  if (repeats_ != Repeats::kNone && !is_interrupted()) repeat(*plan, hooks, record);
  record.interrupted = is_interrupted();
  return record;
}

void Player::repeat(const RunPlan& plan, const Hooks& hooks, SeedRecord& record) {
  const std::uint64_t lot = mix(kRepeats, record.seed) % 100;
  // `lot` selects a few seeds in a hundred for a second run, which checks determinism.  A failed
  // seed of a user's protocol is always run again, and its violation counts only if both runs are
  // identical.
  const bool must_repeat = record.failed() && !choice_.subject->runs_log();
  if (lot >= kTwiceOfHundred && !must_repeat) return;
  // Runs in one process share the static variables of a user's class, so only a new process reveals
  // that a run depends on them.  For such a class, every repeated seed also runs in a new process.
  const bool is_class = choice_.subject->kind() == scenarios::Subject::Kind::kStateMachine;
  std::optional<FreshRun> fresh;
  if (repeats_ == Repeats::kSome && lot < (is_class ? kTwiceOfHundred : kAfreshOfHundred))
    fresh = {.what = std::to_string(record.seed), .arguments = arguments_of(choice_)};
  play_again(plan, fresh, hooks, record);
}

void Player::play_again(const RunPlan& plan,
                        const std::optional<FreshRun>& fresh,
                        const Hooks& hooks,
                        SeedRecord& record) {
  const scenarios::Subject& subject = subject_of(plan);
  RunHooks run_hooks;
  run_hooks.interrupted = hooks.interrupted;
  const RunResult again = run_(plan, stacks_, run_hooks);
  if (hooks.interrupted && hooks.interrupted()) return;
  ++record.figures.repeated;
  if (again.fingerprint != record.figures.fingerprint) {
    record.divergence =
        fmt::format("a second run in the same process has fingerprint {} instead of {}\n{}",
                    hex16(again.fingerprint),
                    hex16(record.figures.fingerprint),
                    explain(plan));
    if (subject.has_user_code()) record.divergence += kUserCauses;
    if (!subject.runs_log()) record.figures.exit_code = kExitPassed;
    return;
  }
  if (!fresh) return;
  ++record.figures.repeated_afresh;
  record.divergence = repeat_afresh(plan, *fresh, record);
  if (!record.divergence.empty() && subject.has_user_code()) record.divergence += kUserCausesAfresh;
}

// Runs the plan and returns the answers that its clients got.  Returns "" if no user's code is
// tested, because the run's events then explain a difference better.
std::string Player::answers_of(const RunPlan& plan) {
  if (!subject_of(plan).has_user_code()) return "";
  AnswerLog answers;
  RunHooks hooks;
  hooks.watcher = &answers;
  run_(plan, stacks_, hooks);
  return answers.text();
}

// Runs the plan, and compares its events one by one with `log`, the events of an earlier run.
std::string Player::compare(const RunPlan& plan, const sim::EventLog& log) {
  sim::EventFollower follower(log);
  RunHooks hooks;
  hooks.events = &follower;
  run_(plan, stacks_, hooks);
  const auto divergence = follower.finish();
  return divergence ? to_string(*divergence) : "";
}

std::string Player::explain(const RunPlan& plan) {
  const std::string answers = answers_of(plan);
  if (std::string text = first_other_answer(answers, answers_of(plan)); !text.empty()) return text;
  for (int i = 0; i < kLooks; ++i) {
    sim::EventLog log;
    RunHooks hooks;
    hooks.events = &log;
    run_(plan, stacks_, hooks);
    std::string difference = compare(plan, log);
    if (!difference.empty()) return difference;
  }
  return fmt::format("{} further pairs of runs were equal: the difference occurs rarely", kLooks);
}

std::string Player::repeat_afresh(const RunPlan& plan,
                                  const FreshRun& fresh,
                                  const SeedRecord& record) {
  const auto result = run_afresh(fresh);
  if (!result) {
    return "a run in a new process ended differently from the run in this process: " +
           result.error() + "\n";
  }
  if (result->fingerprint == record.figures.fingerprint) return "";
  const std::string text = fmt::format("a run in a new process has fingerprint {} instead of {}\n",
                                       hex16(result->fingerprint),
                                       hex16(record.figures.fingerprint));
  if (const std::string answer = first_other_answer(answers_of(plan), result->output);
      !answer.empty())
    return text + answer;
  for (int i = 0; i < kLooks; ++i) {
    const auto log = events_afresh(fresh);
    if (!log) return text + "its events cannot be read: " + log.error();
    const std::string difference = compare(plan, *log);
    if (!difference.empty()) return text + difference;
  }
  return text +
         fmt::format("{} further pairs of runs were equal: the difference occurs rarely", kLooks);
}

}  // namespace holdfast::tools
