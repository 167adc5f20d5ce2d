#include "tools/holdfast-sim/run/run.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <limits>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/plan_runner.h"
#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/short_report.h"
#include "tools/holdfast-sim/explain/story.h"
#include "tools/holdfast-sim/run/date.h"
#include "tools/holdfast-sim/run/fault_coverage.h"
#include "tools/holdfast-sim/run/feature_coverage.h"
#include "tools/holdfast-sim/run/guide.h"
#include "tools/holdfast-sim/run/points.h"
#include "tools/holdfast-sim/run/quarantine.h"

namespace holdfast::tools {
namespace {

using End = CampaignResult::End;

std::string seeds_text(const Seeds& seeds) {
  if (seeds.count == 1) return fmt::format("seed {}", seeds.first);
  return fmt::format("seeds {} to {}", seeds.first, seeds.first + seeds.count - 1);
}

tl::expected<SteeringGoal, std::string> course_toward(const RunCommand& command) {
  constexpr std::uint64_t kSeedsMin = 100;
  const std::uint64_t count = command.campaign.seeds.count;
  SteeringGoal course{.targets = {}, .learning = std::min(count / 2, Guide::kLearning)};
  for (const std::string& name : command.toward) {
    auto targets = find_target(name);
    if (!targets) return tl::unexpected(fmt::format("--toward: '{}' {}", name, targets.error()));
    course.targets.merge(*targets);
  }
  if (count >= kSeedsMin) return course;
  return tl::unexpected(fmt::format(
      "--toward learns from its first seeds, and {} in all are too few; use --seeds {} or more",
      count,
      kSeedsMin));
}

// For --changed: returns the goal of preferring seeds that reach the coverage points (counters on
// rare paths) in the changed source files.  A file without points is no error, because most commits
// touch such files, and many touch only such files.
tl::expected<SteeringGoal, std::string> course_of_change(const RunCommand& command) {
  const auto list = read_text(command.changed, kListBytesMax);
  if (!list) return tl::unexpected("--changed: " + list.error());
  const std::uint64_t count = command.campaign.seeds.count;
  SteeringGoal course{
      .targets = {}, .learning = std::min(count / 2, Guide::kLearning), .one_in = 5};
  for (std::string path : split_lines(*list)) {
    path.erase(path.find_last_not_of(" \t\r") + 1);
    course.targets.merge(points_of_file(path));
  }
  return course;
}

// Says why a campaign ended before it had played all its seeds.
std::string end_text(End end, const Campaign& campaign) {
  switch (end) {
    case End::kAll:
    case End::kStopped:
    case End::kInvalid:
      return "";
    case End::kBudget:
      return fmt::format("the budget of {} s is used up\n",
                         campaign.seeds.budget->ns() / 1'000'000'000);
    case End::kFailures:
      if (campaign.seeds.count == 1) return "";
      if (campaign.failures_max == 1)
        return "stopped at the first failed seed; --failures N goes on to N of them\n";
      return fmt::format("stopped after {} failed seeds\n", campaign.failures_max);
    case End::kUndecided:
      return "stopped, because no seed so far could be decided\n";
    case End::kInterrupted:
      return "interrupted\n";
  }
  return "";
}

std::size_t item_count(const PlanSize& size) {
  return size.faults + size.operations;
}

// Some failed runs depend on their timing so much that shrinking removes few faults and operations.
// This function shrinks up to kAttempts later seeds that fail in the same way, and returns the one
// with the smallest result, if that is smaller than the result for `failed`.
std::optional<std::uint64_t> find_smaller_seed(const Campaign& campaign,
                                               const FailedSeed& failed,
                                               Duration budget) {
  constexpr std::size_t kFewItems = 4;
  constexpr int kAttempts = 5;
  PlanRunner runner({.jobs = campaign.jobs, .budget = budget});
  const std::uint64_t last = campaign.seeds.first + (campaign.seeds.count - 1);
  std::optional<std::uint64_t> best;
  std::size_t fewest = item_count(*failed.small);
  std::uint64_t seed = failed.seed;
  for (int i = 0; i < kAttempts && fewest > kFewItems && seed < last; ++i) {
    const auto later = [&](std::size_t index) {
      return *plan_of(campaign.choice, seed + 1 + index);
    };
    const auto hit = runner.first_failing({last - seed, later, {}}, failed.what.name);
    if (!hit) break;
    const Duration left = budget - Duration::nanoseconds(runner.real_ns());
    const auto shrunk =
        shrink(later(hit->index), {.jobs = campaign.jobs, .budget = left, .explain = std::nullopt});
    seed += 1 + hit->index;
    if (!shrunk || item_count(shrunk->after) >= fewest) continue;
    fewest = item_count(shrunk->after);
    best = seed;
  }
  return best;
}

// Shrinks a failed run within `budget`.  The runs of a user's protocol are short, so for those it
// also looks for another seed whose failure shrinks further.
tl::expected<Shrunk, std::string> shrink_within(const RunCommand& command,
                                                FailedSeed& failed,
                                                Duration budget) {
  const Campaign& campaign = command.campaign;
  ShrinkOptions options{.jobs = campaign.jobs, .budget = budget};
  if (command.detail == Detail::kShort) options.explain.reset();
  auto shrunk = shrink_failure(failed, campaign.choice, options);
  if (!shrunk || campaign.choice.subject->runs_log()) return shrunk;
  // Half of the remaining time is for finding another seed that fails in the same way, and half for
  // shrinking that seed's run.
  const Duration half = (budget - Duration::nanoseconds(shrunk->real_ns)) / 2;
  const auto other_seed = find_smaller_seed(campaign, failed, half);
  if (!other_seed) return shrunk;
  FailedSeed other = failed;
  other.seed = *other_seed;
  options.budget = half;
  auto smaller = shrink_failure(other, campaign.choice, options);
  if (!smaller) return shrunk;
  print_text("seed {} fails in the same way, and gives the smaller run below\n", other.seed);
  other.seed = failed.seed;
  failed = std::move(other);
  return smaller;
}

// Prints the failed seeds, and shrinks the first one of each kind.  Without --verbose, the
// violation of such a seed is shown only once, in the shrunk run.
class FailureReporter {
 public:
  explicit FailureReporter(const RunCommand& command)
      : command_(command),
        campaign_(command.campaign) {}

  // Returns the text to print as soon as the seed has failed.
  std::string add(const FailedSeed& failed) {
    const bool can_shrink = command_.shrinks && !failed.file.empty() &&
                            failed.quarantined.empty() && name_of(failed.record);
    if (can_shrink) first_seeds_.emplace(failed.what.name, failed.seed);
    if (!awaits_shrinking(failed)) return text_of(failed);
    return fmt::format(
        "seed {} FAILED: {}\n  plan file: {}\n", failed.seed, failed.what.name.kind, failed.file);
  }

  // Shrinks and prints the first failed seed of each kind of failure.  Requires: add() was called
  // for each of `failures`.
  void shrink_each_kind(std::vector<FailedSeed>& failures) const {
    const auto began = std::chrono::steady_clock::now();
    for (FailedSeed& failed : failures) {
      if (!is_first_of_kind(failed)) continue;
      const std::chrono::nanoseconds spent = std::chrono::steady_clock::now() - began;
      const auto shrunk =
          try_shrink(failed, command_.shrink_budget - Duration::nanoseconds(spent.count()));
      if (shrunk) {
        if (failures.size() > 1) print_text("seed {} ", failed.seed);
        print_text("{}", shrunk_text(*shrunk, failed.small_file));
      } else {
        print_text("seed {} was not shrunk: {}\n", failed.seed, shrunk.error());
        if (awaits_shrinking(failed)) print_text("{}", text_of(failed));
      }
      std::fflush(stdout);
    }
  }

 private:
  bool is_first_of_kind(const FailedSeed& failed) const {
    const auto first = first_seeds_.find(failed.what.name);
    return first != first_seeds_.end() && first->second == failed.seed;
  }

  // Returns whether the details of a failure are left to the report of its shrunk run.  Shrinking
  // preserves only the first violation, so a seed with a more serious later one is printed at once.
  bool awaits_shrinking(const FailedSeed& failed) const {
    return command_.detail == Detail::kShort && is_first_of_kind(failed) &&
           failed.record.divergence.empty() &&
           failed.what.name.kind == exit_name(failed.record.exit_code());
  }

  tl::expected<Shrunk, std::string> try_shrink(FailedSeed& failed, Duration budget) const {
    if (interrupt_signal() != 0) return tl::unexpected<std::string>("interrupted");
    if (budget.ns() > 0) return shrink_within(command_, failed, budget);
    return tl::unexpected(fmt::format(
        "no time is left; use {} shrink {}", campaign_.program, shell_word(failed.file)));
  }

  std::string text_of(const FailedSeed& failed) const {
    return failure_text(failed, campaign_.program, campaign_.choice, command_.detail);
  }

  std::string shrunk_text(const Shrunk& shrunk, const std::string& path) const {
    if (command_.detail == Detail::kShort) return short_report(shrunk, campaign_.program, path);
    return "shrunk: " + story_of(shrunk) + where_text(campaign_.program, path);
  }

  const RunCommand& command_;
  const Campaign& campaign_;
  std::map<FailureName, std::uint64_t> first_seeds_;
};

// Says when the JSON and JUnit files are written.
enum class Overwrite : std::uint8_t { kAlways, kAfterFailure };

// One execution of the command: it plays the saved plan files and the seeds, and reports on them.
class Session {
 public:
  Session(const RunCommand& command, Overwrite overwrite)
      : command_(command),
        overwrite_(overwrite),
        campaign_(command.campaign),
        guide_(campaign_.choice),
        failures_(command) {
    if (command.gate_faults) campaign_.strikes = &strikes_;
    if (command.gate_features || command.gate_refusals) campaign_.features = &features_;
    campaign_.describe_failure = [this](const FailedSeed& failed) { return failures_.add(failed); };
    campaign_.gives_up_if_undecided = campaign_.choice.profile == sim::Profile::kDefault;
    campaign_.names_undecided = command_.detail == Detail::kWhole;
    campaign_.excuse = [this](const SeedRecord& record) {
      return quarantine_.excuse({.scenario = campaign_.choice.scenario->name,
                                 .capsule = plan_file_name(campaign_.choice, record.seed),
                                 .record = record});
    };
  }

  // Checks and loads the command's inputs.  Returns an error message, or an empty string.
  std::string prepare() {
    const auto first = plan_of(campaign_.choice, campaign_.seeds.first);
    if (!first) return first.error();
    first_plan_ = *first;
    if (std::string problem = set_course(); !problem.empty()) return problem;
    if (!command_.quarantine.empty()) {
      const auto text = read_text(command_.quarantine, kListBytesMax);
      if (!text) return "--quarantine: " + text.error();
      auto quarantine =
          Quarantine::parse(*text, command_.quarantine, today(), campaign_.choice.subjects);
      if (!quarantine) return "--quarantine: " + quarantine.error();
      quarantine_ = std::move(*quarantine);
    }
    if (command_.first.empty()) return "";
    auto capsules = load_past(command_.first, campaign_.choice.subjects);
    if (!capsules) return "--first: " + capsules.error();
    plan_files_ = std::move(*capsules);
    return "";
  }

  int run() {
    print_seeds();
    // The notice is left out if --set was used, because a setting may disable the planted bug.
    if (campaign_.choice.scenario->planted && campaign_.choice.settings.empty()) {
      print_text("this scenario has a bug planted in it: it is expected to fail\n");
    }
    std::fflush(stdout);
    if (!play_plan_files()) {
      print_text("interrupted\n");
      return 128 + interrupt_signal();
    }
    if (campaign_.seeds.count == 1 && command_.detail == Detail::kWhole)
      print_text("{}", describe_plan(first_plan_));
    CampaignResult result = play(campaign_);
    if (result.end == End::kInvalid) return complain("run", result.problem);
    failures_.shrink_each_kind(result.totals.failures);
    if (command_.trace) trace_first(result.totals.failures);
    return conclude(result);
  }

 private:
  std::string set_course() {
    if (command_.toward.empty() && command_.changed.empty()) return "";
    auto course = command_.toward.empty() ? course_of_change(command_) : course_toward(command_);
    if (!course) return course.error();
    if (course->targets.empty()) return "";
    const Seeds& seeds = campaign_.seeds;
    if (seeds.count > (std::numeric_limits<std::uint64_t>::max() - seeds.first) / Guide::kAmong) {
      return "steering skips seeds, and would go beyond the last; use fewer, or a lower --seed";
    }
    guide_.set(std::move(*course));
    campaign_.guide = &guide_;
    return "";
  }

  void print_seeds() const {
    const Seeds& seeds = campaign_.seeds;
    print_banner(campaign_,
                 campaign_.guide == nullptr
                     ? seeds_text(seeds)
                     : fmt::format("{} of the seeds from {} on", seeds.count, seeds.first));
    if (!seeds.commit.empty()) print_text("seeds drawn from commit {}\n", seeds.commit);
    if (campaign_.guide == nullptr && !command_.changed.empty()) {
      print_text("no file in {} has coverage points: no seed is steered\n", command_.changed);
    }
  }

  bool play_plan_files() {
    if (command_.first.empty()) return true;
    auto past =
        play_past(std::move(plan_files_), campaign_.jobs, [this](PastRun& run) { tell(run); });
    if (!past) return false;
    past_ = std::move(*past);
    print_text("saved plan files of {}: {}\n", command_.first, past_text(past_));
    std::fflush(stdout);
    return true;
  }

  void tell(PastRun& run) {
    const std::string& scenario = run.capsule.file.plan.scenario;
    played_.capsules.insert(run.capsule.name);
    ++played_.runs[scenario];
    print_error("{}", run.record.output);
    for (const std::string& line : run.capsule.file.skipped)
      print_text("saved plan file {}: left out: {}\n", run.capsule.name, line);
    if (run.is_undecided) {
      print_text("saved plan file {} is undecided, so it tests nothing: {}\n",
                 run.capsule.name,
                 run.record.note);
    }
    if (!run.record.failed()) return;
    run.quarantined = quarantine_.excuse(
        {.scenario = scenario, .capsule = run.capsule.name, .record = run.record});
    const auto describe = command_.detail == Detail::kShort ? short_account : account_with_impact;
    print_text("saved plan file {} {}",
               run.capsule.name,
               describe(run.record, subject_of(run.capsule.file.plan)));
    if (!run.quarantined.empty()) print_text("  quarantined: {}\n", run.quarantined);
    print_text("  replay:    {} replay {}\n", campaign_.program, shell_word(run.capsule.path));
  }

  // Returns messages about outdated entries in the list of known failures (the quarantine).  Only a
  // run that used all its seeds or its time can show that an entry no longer fails.  Any other run
  // reports just the entries past their expiry date, one of which may be why it stopped.
  std::vector<std::string> find_stale(const CampaignResult& result) {
    const bool played_all = result.totals.seeds == campaign_.seeds.count;
    if (!played_all && result.end != End::kBudget) return quarantine_.stale({});
    played_.runs[std::string(campaign_.choice.scenario->name)] += result.totals.seeds;
    return quarantine_.stale(played_);
  }

  // Describes what the --gate flags demand and no run reached.  Returns an empty string if nothing
  // is missing.
  std::string gate_failures(const Summary& totals) const {
    const auto section = [](std::string_view what, const std::string& lines) {
      return lines.empty() ? lines : fmt::format("{} missed, which is a failure:\n{}", what, lines);
    };
    const Choice& choice = campaign_.choice;
    std::string text;
    if (command_.gate_points) text += section("coverage points", missed_points(totals.points));
    if (command_.gate_faults)
      text += section("faults", strikes_.missed(*choice.scenario, choice.profile));
    if (command_.gate_features) text += section("calls and pairs of features", features_.missed());
    if (command_.gate_refusals) text += section("refusals", features_.missed_refusals());
    return text;
  }

  // Prints a note on the success, and what to try next.  It is called before the summary is
  // printed, because scripts may expect the summary's hash of all runs (the fingerprint) in the
  // last line.
  void print_success(const Summary& totals) const {
    const Choice& choice = campaign_.choice;
    if (totals.failed == 0) print_text("{}", success_text(totals, *choice.subject));
    if (!choice.scenario->planted && choice.subject->kind() == scenarios::Subject::Kind::kLog)
      print_text("next, see what a failure looks like: {} run canary\n", campaign_.program);
  }

  int conclude(const CampaignResult& result) {
    const Summary& totals = result.totals;
    int code = heavier_exit(exit_code_of(past_), totals.exit_code());
    if (code == kExitPassed) code = result.exit_code();
    const Choice& choice = campaign_.choice;
    const bool played_only_files = totals.seeds == 0 && !past_.empty();
    Shortfall shortfall;
    if (code == kExitPassed && !played_only_files) shortfall = shortfall_of(totals, choice.profile);
    if (code == kExitPassed) code = shortfall.exit_code;
    if (code == kExitPassed && std::ranges::any_of(past_, &PastRun::is_undecided))
      code = kExitUnfinished;
    const std::string missed = gate_failures(totals);
    if (code == kExitPassed && !missed.empty()) code = kExitPoints;
    print_text("{}", end_text(result.end, campaign_));
    if (campaign_.seeds.count == 1) {
      if (totals.passed == 1) print_text("seed {} passed\n", campaign_.seeds.first);
      for (const auto& [reason, count] : totals.undecided_reasons)
        print_text("seed {} is undecided: {}\n", campaign_.seeds.first, reason);
    }
    if (campaign_.guide != nullptr) print_text("{}\n", guide_.summary());
    if (code == kExitPassed && totals.seeds > 1) print_success(totals);
    print_text("{}", left_out_text(*choice.subject, name_of(choice.profile)));
    if (shortfall.exit_code == kExitPassed) print_text("{}", bulleted(shortfall.lines, ""));
    print_text("{}", summary_text(totals, command_.detail));
    // After a failure the short summary is one line.  But a test of a program is often wrong
    // itself, and the counts of its calls show that.
    if (choice.subject->kind() == scenarios::Subject::Kind::kProgram &&
        command_.detail == Detail::kShort && totals.failed > totals.quarantined)
      print_text("{}", to_text(call_rows(totals)));
    if (shortfall.exit_code != kExitPassed) print_text("{}", bulleted(shortfall.lines, ""));
    if (campaign_.features != nullptr && command_.detail == Detail::kWhole)
      print_text("{}", features_.counts_text());
    print_text("{}", missed);
    const RunResult all{.command = command_,
                        .seeds = result,
                        .past = past_,
                        .stale = find_stale(result),
                        .guide = campaign_.guide,
                        .exit_code = code};
    for (const std::string& note : all.stale)
      print_text("{}\n", note);
    ReportFiles files = command_.files;
    if (code == kExitPassed && overwrite_ == Overwrite::kAfterFailure)
      files.json = files.junit = "";
    std::string problem = publish(report_of(all), files);
    if (problem.empty() && !command_.html.empty()) problem = draw_first(totals.failures);
    return complain("run", problem, code);
  }

  static std::string replay_argument(const FailedSeed& failed) {
    return failed.smallest_file().empty() ? std::to_string(failed.seed) : failed.smallest_file();
  }

  void trace_first(const std::vector<FailedSeed>& failures) const {
    if (failures.empty()) return;
    replay_command({.what = replay_argument(failures.front()),
                    .choice = campaign_.choice,
                    .verbosity = Verbosity::kTrace});
  }

  // Writes the HTML page of the first failure, if a seed has failed.  Returns an error message, or
  // an empty string.
  std::string draw_first(const std::vector<FailedSeed>& failures) const {
    if (failures.empty()) return "";
    const FailedSeed& failed = failures.front();
    ReplayCommand picture{
        .what = replay_argument(failed), .choice = campaign_.choice, .html = command_.html};
    // A plan file has the settings already.
    if (!failed.smallest_file().empty()) picture.choice.settings.clear();
    std::string problem = draw_run(picture);
    if (!problem.empty()) {
      // The whole run may be too long for a page, and what follows the failure matters least.
      picture.window.to = failed.event;
      problem = draw_run(picture);
    }
    if (problem.empty()) print_text("picture of {}: {}\n", picture.what, command_.html);
    return problem;
  }

  const RunCommand& command_;
  const Overwrite overwrite_;
  Campaign campaign_;
  Guide guide_;
  FailureReporter failures_;
  FaultCoverage strikes_;
  FeatureCoverage features_;
  scenarios::RunPlan first_plan_;
  Quarantine quarantine_;
  std::vector<PastPlanFile> plan_files_;
  std::vector<PastRun> past_;
  Played played_;
};

int run_scenario(const RunCommand& command, Overwrite overwrite) {
  Session session(command, overwrite);
  if (const std::string problem = session.prepare(); !problem.empty()) {
    return complain("run", problem);
  }
  return session.run();
}

}  // namespace

int run_command(const RunCommand& command) {
  RunCommand each = command;
  Overwrite overwrite = Overwrite::kAlways;
  for (Campaign& campaign : campaigns_of(command.campaign)) {
    each.campaign = std::move(campaign);
    if (const int code = run_scenario(each, overwrite); code != kExitPassed) return code;
    overwrite = Overwrite::kAfterFailure;
    each.first.clear();
  }
  return kExitPassed;
}

}  // namespace holdfast::tools
