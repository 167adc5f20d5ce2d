#include "tools/holdfast-sim/explain/replay.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include <fmt/format.h>

#include "real/program/build.h"
#include "real/program/files.h"
#include "real/program/interrupt.h"
#include "sim/determinism.h"
#include "sim/plan/text.h"

#include "scenarios/log_subject.h"
#include "scenarios/plan/plan_file.h"
#include "scenarios/run.h"
#include "tools/holdfast-sim/base/answer_log.h"
#include "tools/holdfast-sim/base/fresh.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/play.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/state.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/base/trace.h"
#include "tools/holdfast-sim/base/trail.h"
#include "tools/holdfast-sim/explain/break.h"
#include "tools/holdfast-sim/explain/saved_files.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/explain/story.h"
#include "tools/holdfast-sim/picture/recorder.h"

namespace holdfast::tools {
namespace {

using scenarios::RunHooks;
using scenarios::RunPlan;

constexpr const char* kProcessDied =
    "the process that played the run died; `replay --until EVENT` stops before that";

// Nodes record numbered trace events while the simulator executes its steps.  This class finds the
// step during which the trace event with the number `wanted` is recorded.
class EventFinder final : public sim::Observer, public sim::EventSink {
 public:
  explicit EventFinder(std::uint64_t wanted) : wanted_(wanted) {}

  void on_world_event(const sim::EventRecord& record) override { passed_ = record.index + 1; }

  void on_event(const sim::TraceEvent& event) override {
    last_ = std::max(last_, event.sequence);
    if (event.sequence == wanted_) found_ = passed_ + 1;
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  // Returns how many steps the simulator must execute until the trace event with the number
  // `wanted_` has been recorded, or nullopt if that event has not occurred.
  std::optional<std::uint64_t> found() const { return found_; }

  std::uint64_t last() const { return last_; }

 private:
  std::uint64_t wanted_;
  std::uint64_t passed_ = 0;
  std::uint64_t last_ = 0;
  std::optional<std::uint64_t> found_;
};

// Returns the command line that replays the run of `command`, without any flags for output.
std::string replay_line_of(const ReplayCommand& command) {
  std::string line = simulator_command() + " replay " + shell_word(command.what);
  if (sim::parse_unsigned(command.what)) line += " " + line_of(command.choice);
  return line;
}

// A Replayer executes the run for the command `replay`, inside a worker process.
class Replayer {
 public:
  Replayer(const ReplayCommand& command, const scenarios::PlanFile& file)
      : command_(command),
        file_(file),
        plan_(file.plan) {}

  // `hooks` carries the pool's callbacks, which check for an interrupt and receive violations.
  SeedRecord play(RunHooks hooks) {
    const std::function<bool()> interrupted = hooks.interrupted;
    if (command_.until && !find_end(hooks)) return invalid();
    // The output is flushed after each line, so that a crash does not lose the last lines.
    std::setvbuf(stdout, nullptr, _IOLBF, 1 << 16);
    std::optional<Trace> trace;
    if (command_.verbosity == Verbosity::kTrace) {
      TraceFilter filter = command_.filter;
      filter.until = command_.until;
      const auto print = [](const scenarios::TimelineLine& line) {
        fmt::print("{}\n", line_text(line));
      };
      watchers_.add(trace.emplace(print, filter, subject_of(plan_)));
    }
    std::optional<TrailFollower> trail;
    if (file_.recording && !file_.recording->trail.empty() && !command_.until) {
      watchers_.add(trail.emplace(file_.recording->trail, plan_));
    }
    std::optional<BreakPoint> stop;
    if (command_.break_at) {
      watchers_.add(stop.emplace(*command_.break_at, plan_));
      hooks.at_start = [&stop](scenarios::Cluster& cluster) { stop->attach(cluster); };
    }
    AnswerLog answers;
    if (is_fresh_process() && subject_of(plan_).has_user_code()) watchers_.add(answers);
    hooks.watcher = &watchers_;
    hooks.keeps_timeline = true;
    if (command_.until) {
      hooks.at_end = [](scenarios::Cluster& cluster) { print_text("{}", state_text(cluster)); };
    }
    std::string unsaved;
    if (!command_.save_files.empty()) {
      hooks.after_result = [&](sim::World& world) {
        if (!interrupted()) unsaved = save_files(world, plan_, command_.save_files);
      };
    }
    if (!attach_events(hooks)) return invalid();
    if (command_.draws()) attach_recorder(hooks);
    SeedRecord record = record_of(0, plan_.world.seed, run(plan_, stacks_, hooks));
    std::fputs(answers.text().c_str(), stdout);
    if (command_.twice && !interrupted()) play_again(record, interrupted);
    record.interrupted = interrupted();
    if (!record.interrupted) finish_events(record);
    if (!record.interrupted && recorder_) draw(record);
    if (stop && !record.interrupted) problem_ = stop->problem();
    if (trail) record.telling = trail->difference();
    if (problem_.empty()) problem_ = unsaved;
    if (!problem_.empty()) return invalid();
    return record;
  }

 private:
  SeedRecord invalid() const {
    SeedRecord record;
    record.invalid = problem_;
    return record;
  }

  void play_again(SeedRecord& record, const std::function<bool()>& interrupted) const {
    std::optional<FreshRun> fresh;
    if (repeats_of(subject_of(plan_)) == Repeats::kSome) fresh = {command_.what, {}};
    if (fresh && sim::parse_unsigned(command_.what))
      fresh->arguments = arguments_of(command_.choice);
    Player(command_.choice, Repeats::kNone)
        .play_again(plan_, fresh, {.interrupted = interrupted}, record);
  }

  bool find_end(RunHooks& hooks) {
    EventFinder finder(*command_.until);
    RunHooks search;
    search.watcher = &finder;
    search.events = &finder;
    search.interrupted = [&] { return finder.found().has_value(); };
    run(plan_, stacks_, search);
    if (!finder.found()) {
      problem_ = fmt::format("--until {}: the run has no such event; the last one is {}",
                             *command_.until,
                             finder.last());
      return false;
    }
    hooks.until_event = *finder.found();
    return true;
  }

  bool attach_events(RunHooks& hooks) {
    if (!command_.save_events.empty()) hooks.events = &log_.emplace();
    if (command_.compare_events.empty()) return true;
    const auto bytes = read_file(command_.compare_events, kEventsBytesMax);
    if (!bytes) problem_ = "--compare-events: " + bytes.error();
    if (!bytes) return false;
    auto log = sim::EventLog::load(*bytes);
    if (!log) problem_ = "--compare-events " + command_.compare_events + ": " + log.error();
    if (!log) return false;
    other_ = std::move(*log);
    hooks.events = &follower_.emplace(other_);
    return true;
  }

  void attach_recorder(RunHooks& hooks) {
    recorder_.emplace(static_cast<int>(plan_.world.nodes), command_.window, subject_of(plan_));
    watchers_.add(*recorder_);
    hooks.events = &*recorder_;
    hooks.at_start = [this](scenarios::Cluster& cluster) { recorder_->attach(cluster); };
  }

  void draw(const SeedRecord& record) {
    Picture picture = recorder_->take();
    picture.scenario = plan_.scenario;
    picture.profile = name_of(plan_.world.profile);
    picture.seed = plan_.world.seed;
    picture.members = member_count(plan_);
    picture.quorum = static_cast<int>(plan_.world.quorum);
    picture.replay = replay_line_of(command_);
    picture.result = record;
    if (has_story(plan_, record) && picture.fits())
      add_timeline(picture, tell_story(plan_, record.found.front(), stacks_));
    add_timeline(picture, record.story);
    problem_ = problem_of(picture);
    if (problem_.empty() && !command_.html.empty()) {
      problem_ = write_file(command_.html, page_of(picture));
    }
    if (problem_.empty() && !command_.perfetto.empty()) {
      problem_ = write_file(command_.perfetto, perfetto_of(picture));
    }
  }

  void finish_events(SeedRecord& record) {
    if (log_) problem_ = write_file(command_.save_events, log_->save());
    if (!follower_) return;
    if (const auto divergence = follower_->finish()) record.divergence = to_string(*divergence);
  }

  const ReplayCommand& command_;
  const scenarios::PlanFile& file_;
  const RunPlan& plan_;
  StackPool stacks_;
  std::optional<sim::EventLog> log_;
  sim::EventLog other_;
  std::optional<sim::EventFollower> follower_;
  std::optional<PictureRecorder> recorder_;
  Watchers watchers_;
  std::string problem_;
};

// Replays the run in a worker process, and returns its result, or nullopt if it was interrupted.
std::optional<SeedRecord> play_in_worker(const ReplayCommand& command,
                                         const scenarios::PlanFile& file) {
  Pool pool(
      {.here = is_debugged()},
      [&](std::uint64_t, Pool::Dispatcher& dispatcher) {
        dispatcher.begins_run();
        return Replayer(command, file).play(hooks_of(dispatcher));
      },
      [&](const Pool::Death& death) {
        return record_of_death(file.plan.world.seed, death.text, death.found);
      });
  while (!pool.over()) {
    if (auto record = pool.next(Duration::milliseconds(100))) return record;
    if (interrupt_signal() != 0) pool.interrupt();
  }
  return std::nullopt;
}

// Summarises a plan by its size and its changed settings, since the plan file has the details.
std::string unusual_text(const RunPlan& plan) {
  constexpr std::size_t kItemsMax = 12;
  const PlanSize size = size_of(plan, {});
  std::string text = fmt::format(
      "{}, {} faults, {} operations; settings that are not listed have their defaults\n",
      machines_text(plan),
      size.faults,
      size.operations);
  text += settings_text(plan);
  if (plan.faults.size() + plan.operations.size() > kItemsMax) return text;
  for (const std::string& line : item_lines(plan))
    text += "  " + line + "\n";
  return text;
}

void print_provenance(const ReplayCommand& command, const scenarios::PlanFile& file) {
  const std::uint64_t digest = subject_of(file.plan).code_digest();
  print_text("{} (a hash of the simulator and what it tests)\nscenario {}, profile {}, seed {}\n",
             program_line(digest),
             file.plan.scenario,
             name_of(file.plan.world.profile),
             file.plan.world.seed);
  print_text(
      "{}", sim::parse_unsigned(command.what) ? describe_plan(file.plan) : unusual_text(file.plan));
  for (const std::string& line : file.skipped)
    print_text("left out, as this build cannot read it: {}\n", line);
  if (file.edited) print_text("{} was edited: its fingerprint is not compared\n", command.what);
  if (file.recording && file.recording->core != source_hash(digest)) {
    print_text("{} was recorded with source hash {}: its fingerprint is not compared\n",
               command.what,
               hex16(file.recording->core));
  }
  std::fflush(stdout);
}

void print_result(const SeedRecord& record, const scenarios::Subject& subject) {
  if (!record.failed()) {
    const bool undecided = record.figures.outcome == scenarios::RunOutcome::kUndecided;
    print_text("{}\n", undecided ? "undecided: " + record.note : "passed");
    return;
  }
  print_text("{}", account_with_impact(record, subject));
}

}  // namespace

int replay_command(const ReplayCommand& command) {
  const auto file = load_run(command.what, command.choice);
  if (!file) return complain("replay", file.error());
  if (const std::string problem = problem_with_folder(command.save_files); !problem.empty())
    return complain("replay", problem);
  if (command.break_at && !is_debugged()) {
    return complain("replay", "--break-at: " + become_debugger());
  }
  const bool quiet = command.verbosity == Verbosity::kQuiet;
  if (!quiet && !command.break_at) print_provenance(command, *file);
  std::optional<SeedRecord> record = play_in_worker(command, *file);
  if (!record || record->interrupted) {
    print_text("interrupted\n");
    return 128 + interrupt_signal();
  }
  if (!record->invalid.empty()) return complain("replay", record->invalid);
  record->members = member_count(file->plan);
  print_error("{}", record->output);
  if (!record->crash.empty()) {
    if (command.draws()) complain("replay", fmt::format("no picture: {}", kProcessDied));
    if (!command.save_files.empty()) complain("replay", fmt::format("no files: {}", kProcessDied));
  }
  const std::uint64_t fingerprint = record->figures.fingerprint;
  const bool whole = record->crash.empty() && !command.until;
  const bool is_steady = !command.twice || record->divergence.empty();
  const std::string divergence =
      whole && is_steady ? divergence_from(*file, command.what, *record) : "";
  if (!divergence.empty()) record->divergence += divergence + "\n";
  const bool is_undecided = whole && is_unexpectedly_undecided(command.what, *record);
  const int code = is_undecided ? kExitUnfinished : record->exit_code();
  if (!quiet) {
    print_result(*record, subject_of(file->plan));
    print_text("{}", left_out_text(subject_of(file->plan), name_of(file->plan.world.profile)));
  }
  if (!quiet && is_undecided && !sim::parse_unsigned(command.what)) {
    print_text("so the file tests nothing; if you expect that, add this line to it:\n{}",
               undecided_comment(*record));
  }
  if (!quiet && whole && file->recording) {
    for (const std::string& path : changed_files(*file->recording, *record))
      print_text("{} has changed since the run was recorded, so this is another run\n", path);
    print_text("{}{}", compared_with(*file->recording, *record), record->telling);
  }
  if (whole) print_text("fingerprint {}\n", hex16(fingerprint));
  return code;
}

std::string draw_run(const ReplayCommand& command) {
  const auto file = load_run(command.what, command.choice);
  if (!file) return file.error();
  const std::optional<SeedRecord> record = play_in_worker(command, *file);
  if (!record || record->interrupted) return "no picture: interrupted";
  if (!record->crash.empty()) return fmt::format("no picture: {}", kProcessDied);
  return record->invalid;
}

}  // namespace holdfast::tools
