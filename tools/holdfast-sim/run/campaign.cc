#include "tools/holdfast-sim/run/campaign.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "real/program/build.h"
#include "real/program/interrupt.h"
#include "sim/fingerprint.h"

#include "scenarios/catalog/overrides.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/progress.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/run/fault_coverage.h"
#include "tools/holdfast-sim/run/feature_coverage.h"
#include "tools/holdfast-sim/run/guide.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {
namespace {

using End = CampaignResult::End;

constexpr Duration kTick = Duration::milliseconds(100);
// Only this many failures that match the list of known failures (the quarantine) are printed; the
// rest are only counted.
constexpr std::uint64_t kQuarantinedShown = 10;

std::int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch().count();
}

// Returns the last lines of a failed run's list of events, which show what led to the failure.
std::string last_lines(const std::string& story) {
  constexpr std::size_t kLinesMax = 40;
  const std::vector<std::string> lines = split_lines(story);
  const std::size_t first = lines.size() > kLinesMax ? lines.size() - kLinesMax : 0;
  std::string text = first == 0 ? "" : fmt::format("... lines left out: {}\n", first);
  for (std::size_t i = first; i < lines.size(); ++i)
    text += lines[i] + "\n";
  return text;
}

// Passes the events of a worker's runs to the observers that record which faults and features were
// exercised, as --gate-faults and --gate-features require.
class GateObservers final : public sim::Observer {
 public:
  explicit GateObservers(const Campaign& campaign) : campaign_(campaign) {
    if (campaign.strikes != nullptr) active_.push_back(&faults_);
    if (campaign.features != nullptr) active_.push_back(&features_);
  }

  void prepare(const scenarios::RunPlan& plan, scenarios::RunHooks& hooks) {
    if (!active_.empty()) hooks.watcher = this;
    if (campaign_.features != nullptr) features_.prepare(plan, hooks);
  }

  // Returns the faults and features that were observed, as text.  A worker process sends this text
  // to the parent process, which passes it to add().
  std::string take() { return active_.empty() ? "" : faults_.take() + kBetween + features_.take(); }

  void add(const std::string& taken) const {
    const std::size_t between = taken.find(kBetween);
    if (between == std::string::npos) return;
    if (campaign_.strikes != nullptr) campaign_.strikes->add(taken.substr(0, between));
    if (campaign_.features != nullptr) campaign_.features->add(taken.substr(between + 1));
  }

 private:
  static constexpr char kBetween = '\f';

  template <typename Method, typename... Arguments>
  void tell(Method method, const Arguments&... arguments) {
    for (sim::Observer* const observer : active_)
      (observer->*method)(arguments...);
  }

  void on_event(const sim::TraceEvent& event) override { tell(&Observer::on_event, event); }

  void on_point(NodeId node, Point point) override { tell(&Observer::on_point, node, point); }

  void on_life(const sim::LifeNote& note) override { tell(&Observer::on_life, note); }

  void on_fault(const sim::FaultNote& note) override { tell(&Observer::on_fault, note); }

  void on_heal(Instant at, sim::NodeSet healed) override { tell(&Observer::on_heal, at, healed); }

  bool wants_frames() const override { return features_.wants_frames(); }

  void on_frame(const sim::FrameNote& note) override {
    if (wants_frames()) features_.on_frame(note);
  }

  const Campaign& campaign_;
  FaultCoverage faults_;
  FeatureObserver features_;
  std::vector<sim::Observer*> active_;
};

class Loop {
 public:
  Loop(const Campaign& campaign, Summary before)
      : campaign_(campaign),
        range_(campaign.seeds.left()),
        player_(campaign.choice, campaign.repeats, std::bind_front(&Loop::watch, this)),
        account_(std::move(before)) {}

  CampaignResult run() {
    account_.fingerprint = fingerprint_.value();
    end_ = play_all();
    line_.reset();
    return so_far();
  }

 private:
  // Runs the seeds in batches ("stretches").  The guide, which picks promising seeds from earlier
  // results, reaches a worker only by fork(), so each batch gets a new pool of workers.
  End play_all() {
    End end = End::kAll;
    while (end == End::kAll && before_stretch_ < range_.count) {
      if (is_budget_spent()) return End::kBudget;
      std::uint64_t count = range_.count - before_stretch_;
      if (campaign_.guide != nullptr) count = std::min(count, campaign_.guide->begin_stretch());
      pool_.emplace(
          Pool::Options{.count = count, .jobs = campaign_.jobs, .here = is_debugged()},
          [this](std::uint64_t index, Pool::Dispatcher& dispatcher) {
            return play(index, dispatcher);
          },
          [this](const Pool::Death& death) { return record_death(death); });
      end = play_stretch();
      before_stretch_ += count;
    }
    return end;
  }

  End play_stretch() {
    End end = End::kAll;
    while (!pool_->over()) {
      if (interrupt_signal() != 0 && end != End::kInterrupted) {
        end = End::kInterrupted;
        pool_->stop();
        if (campaign_.on_interrupt == Campaign::OnInterrupt::kDropRuns) pool_->interrupt();
      }
      if (end == End::kAll && is_budget_spent()) {
        end = End::kBudget;
        pool_->stop();
      }
      if (pool_->over()) break;
      if (auto record = pool_->next(kTick)) {
        if (!record->invalid.empty()) {
          problem_ = record->invalid;
          return End::kInvalid;
        }
        take(std::move(*record));
        if (too_many_failed()) return End::kFailures;
        if (is_hopeless()) return End::kUndecided;
      }
      if (line_->is_due()) line_->show(progress_text(so_far().totals));
      if (!keep() && end == End::kAll) {
        end = End::kStopped;
        pool_->stop();
      }
    }
    return end;
  }

  std::uint64_t seed_of(std::uint64_t index) const {
    const std::uint64_t run = before_stretch_ + index;
    const Guide* const guide = campaign_.guide;
    return guide == nullptr ? range_.first + run : guide->seed_of(run, range_.first);
  }

  // Runs the seed with this index in the current batch.  This function runs in a worker process.
  SeedRecord play(std::uint64_t index, Pool::Dispatcher& dispatcher) {
    SeedRecord record = player_.play(seed_of(index),
                                     {.interrupted = hooks_of(dispatcher).interrupted,
                                      .begins_run = [&dispatcher] { dispatcher.begins_run(); },
                                      .at_violation = hooks_of(dispatcher).at_violation});
    record.telling = gates_.take();
    return record;
  }

  scenarios::RunResult watch(const scenarios::RunPlan& plan,
                             StackPool& stacks,
                             scenarios::RunHooks hooks) {
    gates_.prepare(plan, hooks);
    return scenarios::run(plan, stacks, hooks);
  }

  SeedRecord record_death(const Pool::Death& death) const {
    // Choosing a promising seed (Guide::seed_of()) generates the candidates' faults and operations.
    // If the worker died before its run began, doing that again could kill the parent too, so the
    // first candidate is reported instead.
    const std::uint64_t seed =
        death.in_run || campaign_.guide == nullptr
            ? seed_of(death.index)
            : campaign_.guide->first_seed_of(before_stretch_ + death.index, range_.first);
    SeedRecord record =
        record_of_death(seed,
                        death.in_run ? death.text : "while its plan was generated: " + death.text,
                        death.found);
    record.has_plan = death.in_run;
    return record;
  }

  std::int64_t real_ns() const { return now_ns() - began_ns_; }

  bool is_budget_spent() const {
    const auto& budget = campaign_.seeds.budget;
    return budget && real_ns() >= budget->ns();
  }

  CampaignResult so_far() const {
    CampaignResult result{.end = end_, .totals = account_, .problem = problem_};
    result.totals.add(figures_);
    if (!campaign_.choice.subject->runs_log()) result.totals.points.clear();
    result.totals.real_ns += static_cast<std::uint64_t>(real_ns());
    return result;
  }

  // Saves the progress if that is due.  Returns false if no further seed should be played.
  bool keep() {
    if (!campaign_.keep || real_ns() < kept_ns_ + campaign_.keep_every.ns()) return true;
    kept_ns_ = real_ns();
    return campaign_.keep(so_far());
  }

  void take(SeedRecord record) {
    if (!record.output.empty()) {
      line_.emplace(*campaign_.choice.subject);
      print_error("seed {} wrote:\n{}", std::to_string(record.seed), record.output);
    }
    if (campaign_.guide != nullptr) campaign_.guide->note(record);
    gates_.add(record.telling);
    const std::uint64_t fingerprint = record.figures.fingerprint;
    figures_.add(record.figures);
    account_.add(record.calls);
    account_.add(record.observations);
    fingerprint_.fold(record.seed);
    fingerprint_.fold(fingerprint);
    account_.digest += mix(record.seed, fingerprint);
    account_.fingerprint = ++account_.seeds == 1 ? fingerprint : fingerprint_.value();
    if (record.failed()) {
      ++account_.failed;
      fail(std::move(record));
    } else if (record.figures.outcome == scenarios::RunOutcome::kUndecided) {
      ++account_.undecided;
      const std::size_t details =
          campaign_.seeds.count == 1 ? std::string::npos : record.note.find('\n');
      const char* const hint = details == std::string::npos ? "" : " (run --verbose says why)";
      add(account_.undecided_reasons, {{record.note.substr(0, details) + hint, 1}});
      // If only one seed is run, its result is printed elsewhere, so this line would repeat it.
      if (campaign_.names_undecided && campaign_.seeds.count > 1) {
        line_.emplace(*campaign_.choice.subject);
        print_text("seed {} is undecided: {}\n", record.seed, record.note);
      }
    } else {
      ++account_.passed;
    }
  }

  bool too_many_failed() const {
    return account_.failed - account_.quarantined >= campaign_.failures_max;
  }

  bool is_hopeless() const {
    constexpr std::uint64_t kFirstSeeds = 4;
    return campaign_.gives_up_if_undecided && account_.seeds == kFirstSeeds &&
           account_.undecided == kFirstSeeds;
  }

  // Counts a failed seed.  Returns false if enough failures of its class have been shown already.
  bool count(const FailedSeed& failed) {
    if (!failed.quarantined.empty()) return ++account_.quarantined <= kQuarantinedShown;
    ClassCount& sum = account_.classes[failed.what];
    sum.exit_code = heavier_exit(sum.exit_code, failed.record.exit_code());
    return ++sum.seeds <= campaign_.examples_max;
  }

  void fail(SeedRecord record) {
    FailedSeed failed{.seed = record.seed, .what = class_of(record)};
    if (campaign_.excuse) failed.quarantined = campaign_.excuse(record);
    if (!record.found.empty()) {
      failed.event = record.found.front().event;
      failed.text = record.found.front().text;
    }
    failed.story = last_lines(timeline_text(record.story));
    failed.record = std::move(record);
    if (!count(failed)) return;
    write_decisions(failed);
    line_.emplace(*campaign_.choice.subject);
    print_text("{}",
               campaign_.describe_failure
                   ? campaign_.describe_failure(failed)
                   : failure_text(failed, campaign_.program, campaign_.choice));
    std::fflush(stdout);
    account_.failures.push_back(std::move(failed));
  }

  void write_decisions(FailedSeed& failed) {
    if (!failed.record.has_plan) return;
    const auto plan = plan_of(campaign_.choice, failed.seed);
    if (!plan) return;
    failed.record.members = member_count(*plan);
    failed.faults = fault_set(*plan);
    const std::string about = fmt::format(
        "{0} replay [--trace] THIS_FILE repeats this run, and so does\n"
        "{0} replay {1} {2}\n",
        simulator_command(),
        failed.seed,
        line_of(campaign_.choice));
    const std::string path =
        fmt::format("{}/{}", campaign_.out, plan_file_name(campaign_.choice, failed.seed));
    const std::string problem = write_plan_file(path, *plan, failed.record, about);
    if (problem.empty()) {
      failed.file = path;
      return;
    }
    if (problem_.empty()) problem_ = problem;
    print_error("{}: {}\n", simulator_name(), problem);
  }

  const Campaign& campaign_;
  const SeedRange range_;
  Player player_;
  // `line_` is replaced before other output is printed, because its destructor erases the progress
  // line from the terminal.
  std::optional<RunProgress> line_{std::in_place, *campaign_.choice.subject};
  const std::int64_t began_ns_ = now_ns();
  std::int64_t kept_ns_ = 0;
  // `account_` counts the outcomes, and `figures_` sums the statistics of this campaign's runs.
  Summary account_;
  RunFigures figures_;
  sim::Fingerprint fingerprint_;
  End end_ = End::kAll;
  std::string problem_;
  // Seeds are run in batches ("stretches").  This is the number of runs in all earlier batches.
  std::uint64_t before_stretch_ = 0;
  GateObservers gates_{campaign_};
  // The pool's workers are forked, so they have copies of the fields above.
  std::optional<Pool> pool_;
};

}  // namespace

int CampaignResult::exit_code() const {
  const int code = totals.exit_code();
  return code == kExitPassed && end == End::kInterrupted ? 128 + interrupt_signal() : code;
}

CampaignResult play(const Campaign& campaign, Summary before) {
  return Loop(campaign, std::move(before)).run();
}

std::vector<Campaign> campaigns_of(const Campaign& campaign) {
  if (!campaign.choice.is_first_of_several) return {campaign};
  const scenarios::Subjects subjects = campaign.choice.subjects;
  std::vector<Campaign> all;
  for (const scenarios::Subject* const subject : subjects) {
    Campaign& each = all.emplace_back(campaign);
    each.choice.subject = subject;
    each.choice.scenario = &subject->scenarios().front();
    each.choice.is_first_of_several = false;
    if (each.seeds.budget) each.seeds.budget = *each.seeds.budget / std::ssize(subjects);
  }
  return all;
}

void print_banner(const Campaign& campaign, std::string_view seeds) {
  print_text(
      "{} (a hash of the simulator and what it tests)\nscenario {}, profile {}, {}, {} job{}\n",
      program_line(campaign.choice.subject->code_digest()),
      campaign.choice.scenario->name,
      name_of(campaign.choice.profile),
      seeds,
      campaign.jobs,
      campaign.jobs == 1 ? "" : "s");
  if (const Choice& choice = campaign.choice; choice.scenario->draw == scenarios::draw_swarm) {
    for (const auto& [name, value] : choice.settings) {
      if (scenarios::suits_every_run(name, value)) continue;
      print_text("runs with clients, of `wipes` or scripted are left out unless they draw {}={}\n",
                 name,
                 value);
    }
    if (choice.sim_time) print_text("with --sim-time, runs of `wipes` or scripted are left out\n");
  }
  std::fflush(stdout);
}

std::string plan_file_name(const Choice& choice, std::uint64_t seed) {
  const bool beyond = choice.profile == sim::Profile::kBeyond;
  return fmt::format("{}{}-{}.plan", choice.scenario->name, beyond ? "-beyond" : "", seed);
}

tl::expected<Shrunk, std::string> shrink_failure(FailedSeed& failed,
                                                 const Choice& choice,
                                                 const ShrinkOptions& options) {
  const auto plan = plan_of(choice, failed.seed);
  if (!plan) return tl::unexpected(plan.error());
  auto shrunk = shrink(*plan, options);
  if (!shrunk) return shrunk;
  std::string path = small_path_of(failed.file);
  // The user may have spent much longer on shrinking this seed.
  const auto items = [](const scenarios::RunPlan& of) {
    return of.faults.size() + of.operations.size();
  };
  if (const auto earlier = load_run(path, choice);
      earlier && items(earlier->plan) < items(shrunk->plan))
    path.insert(path.rfind(".small.plan"), ".again");
  if (std::string problem = write_small_plan(*shrunk, path); !problem.empty()) {
    return tl::unexpected(std::move(problem));
  }
  failed.small_file = path;
  failed.small = shrunk->after;
  failed.story = small_run_text(*shrunk);
  failed.faults = fault_set(shrunk->plan);
  if (!shrunk->record.found.empty()) {
    failed.event = shrunk->record.found.front().event;
    failed.text = shrunk->record.found.front().text;
  }
  return shrunk;
}

}  // namespace holdfast::tools
