#include "tools/holdfast-sim/explain/shrink.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "properties/impacts.h"
#include "scenarios/log_subject.h"
#include "scenarios/plan/shrink.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/progress.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explain/explain.h"
#include "tools/holdfast-sim/explain/plan_runner.h"
#include "tools/holdfast-sim/explain/story.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;

constexpr std::int64_t kSecond = 1'000'000'000;

// Returns the number of operations that are faults to a reader.  In the test of a program with
// clients, those are all operations at a server's machine: aimed crashes, signals and kills.
std::size_t faults_among_operations(const RunPlan& plan) {
  const int clients = subject_of(plan).client_machines();
  const auto is_fault = [&](const scenarios::Operation& operation) {
    return clients > 0 && operation.node.value <= plan.world.nodes - clients;
  };
  return static_cast<std::size_t>(std::ranges::count_if(plan.operations, is_fault));
}

// `size` belongs to `plan`, or to the plan from which that was shrunk.
std::string size_with_machines(const PlanSize& size, const RunPlan& plan) {
  const std::string machines =
      subject_of(plan).runs_log() ? count_text(size.members, "member") : machines_text(plan);
  return machines + ", " + to_string(size);
}

std::string progress_of(std::string_view doing, const PlanSize& size, const PlanRunner& runner) {
  return fmt::format("{}: {} faults, {} operations; {} runs, {} s",
                     doing,
                     size.faults,
                     size.operations,
                     grouped(runner.runs()),
                     runner.real_ns() / kSecond);
}

// Returns the plan without any fault, operation or unusual setting.
RunPlan bare_plan(RunPlan plan) {
  plan.faults.clear();
  plan.operations.clear();
  plan.world.length = Duration::milliseconds(1);
  for (const auto& [name, value] : scenarios::list_unusual_settings(plan))
    scenarios::reset_setting(plan, name);
  return plan;
}

// Shrinks `plan`, which has given the result `failed`.
RunPlan shrink_plan(const RunPlan& plan,
                    const SeedRecord& failed,
                    const scenarios::ShrinkHooks& hooks) {
  // A server often fails by itself, for example because it never starts.  Its runs are slow, so one
  // run that shows this is worth trying first.
  if (subject_of(plan).kind() == scenarios::Subject::Kind::kProgram) {
    RunPlan bare = bare_plan(plan);
    if (validate(bare).empty() && hooks.first_failing({1, [&](std::size_t) { return bare; }, {}}))
      return bare;
  }
  return scenarios::shrink(plan, failure_point(failed), hooks);
}

}  // namespace

std::string settings_text(const RunPlan& plan) {
  std::string text;
  for (const auto& [name, value] : scenarios::list_unusual_settings(plan))
    text += fmt::format("  setting    {} {}\n", name, value);
  return text;
}

PlanSize size_of(const RunPlan& plan, const SeedRecord& record) {
  const std::size_t other_faults = faults_among_operations(plan);
  return {.members = static_cast<std::size_t>(plan.world.nodes),
          .faults = plan.faults.size() + other_faults,
          .operations = plan.operations.size() - other_faults,
          .settings = scenarios::list_unusual_settings(plan).size(),
          .events = record.found.empty() ? 0 : record.found.front().event};
}

std::string to_string(const PlanSize& size) {
  std::string text = fmt::format("{} faults, {} operations, {} non-default settings",
                                 size.faults,
                                 size.operations,
                                 size.settings);
  if (size.events != 0) text += fmt::format(", {} events", size.events);
  return text;
}

tl::expected<Shrunk, std::string> shrink(const RunPlan& plan, const ShrinkOptions& options) {
  RunProgress progress(subject_of(plan));
  std::string doing = "shrinking";
  PlanSize size = size_of(plan, {});
  PlanRunner plan_runner({.jobs = options.jobs, .budget = options.budget, .on_tick = [&] {
                            if (!options.progress || !progress.is_due()) return;
                            progress.show(progress_of(doing, size, plan_runner));
                          }});
  const auto first = plan_runner.play(plan, PlanRunner::Until::kViolation);
  if (!first) return tl::unexpected<std::string>("interrupted");
  const auto name = name_of(*first);
  if (!name) {
    return tl::unexpected<std::string>(
        "the run passes: there is nothing to shrink (was it recorded by another build?)");
  }
  Shrunk shrunk;
  shrunk.name = *name;
  shrunk.before = size_of(plan, *first);
  scenarios::ShrinkHooks hooks;
  hooks.first_failing = [&](const scenarios::ShrinkCandidates& candidates) {
    return plan_runner.first_failing(candidates, *name);
  };
  hooks.stopped = [&] { return plan_runner.stopped(); };
  hooks.improved = [&](const RunPlan& smaller, std::string_view pass) {
    doing = fmt::format("shrinking ({})", pass);
    size = size_of(smaller, {});
  };
  shrunk.plan = shrink_plan(plan, *first, hooks);
  shrunk.complete = !plan_runner.stopped();
  const auto last = plan_runner.play(shrunk.plan, PlanRunner::Until::kEnd);
  if (!last) return tl::unexpected<std::string>("interrupted");
  shrunk.record = *last;
  shrunk.record.members = member_count(shrunk.plan);
  shrunk.events = std::exchange(shrunk.record.events, {});
  shrunk.after = size_of(shrunk.plan, shrunk.record);
  if (options.explain && shrunk.complete) {
    doing = "explaining";
    size = shrunk.after;
    plan_runner.limit(*options.explain);
    shrunk.explanation = explain(shrunk.plan, *name, plan_runner);
  }
  shrunk.runs = plan_runner.runs();
  shrunk.real_ns = plan_runner.real_ns();
  return shrunk;
}

std::string small_path_of(const std::string& path) {
  if (path.ends_with(".small.plan")) return path;
  constexpr std::string_view kEnding = ".plan";
  const std::string_view stem = path.ends_with(kEnding)
                                    ? std::string_view(path).substr(0, path.size() - kEnding.size())
                                    : std::string_view(path);
  return std::string(stem) + ".small.plan";
}

std::string write_small_plan(const Shrunk& shrunk, const std::string& path) {
  const std::string about = "shrunk from " + size_with_machines(shrunk.before, shrunk.plan) + "\n";
  return write_plan_file(path, shrunk.plan, shrunk.record, about);
}

std::string story_of(const Shrunk& shrunk) {
  return fmt::format("{}\n  from {}\n  to   {}\n  {} runs in {}{}\n",
                     to_string(shrunk.name),
                     size_with_machines(shrunk.before, shrunk.plan),
                     size_with_machines(shrunk.after, shrunk.plan),
                     grouped(shrunk.runs),
                     seconds_text(shrunk.real_ns),
                     shrunk.complete ? ""
                                     : "; stopped early, so a smaller run may exist; to go on, "
                                       "`shrink` the plan file below") +
         small_run_text(shrunk);
}

bool shows_log_events(const Shrunk& shrunk) {
  // The property's name does not show whether the log or a user's check has failed, since both may
  // use one name, such as exactly_once.  The source path of the failed check decides.
  const std::string& check = shrunk.name.check;
  const bool of_the_log = !properties::impact_of(shrunk.name.property).empty() &&
                          (check.starts_with("properties/") || check.starts_with("scenarios/"));
  return !shrunk.events.empty() && (of_the_log || shrunk.record.story.empty());
}

std::string small_run_text(const Shrunk& shrunk) {
  std::string text = settings_text(shrunk.plan);
  for (const std::string& line : item_lines(shrunk.plan))
    text += "  " + line + "\n";
  const std::string calls = timeline_text(shrunk.record.story);
  if (shows_log_events(shrunk)) text += "what happens\n" + timeline_text(shrunk.events);
  if (!calls.empty()) text += "timeline (* marks the failure)\n";
  for (const std::string& line : split_lines(calls))
    text += "  " + line + "\n";
  if (!shrunk.record.found.empty()) text += "  " + shrunk.record.found.front().text + "\n";
  return text + impact_text(shrunk.name.property, subject_of(shrunk.plan)) + shrunk.explanation;
}

std::string where_text(const std::string& program, const std::string& path) {
  return fmt::format(
      "  plan file: {}\n  replay:    {} replay {}\n", path, program, shell_word(path));
}

int shrink_command(const ShrinkCommand& command) {
  const auto file = load_run(command.what, command.choice);
  if (!file) return complain("shrink", file.error());
  ShrinkOptions options = command.options;
  if (options.explain && options.budget) options.explain = options.budget;
  const auto shrunk = shrink(file->plan, options);
  if (!shrunk && interrupt_signal() != 0) {
    print_text("interrupted\n");
    return 128 + interrupt_signal();
  }
  if (!shrunk) return complain("shrink", command.what + ": " + shrunk.error());
  std::string path = command.out;
  if (path.empty()) {
    const bool seed =
        command.what.find_first_not_of("0123456789xabcdefABCDEF") == std::string::npos;
    path =
        seed ? fmt::format(
                   "holdfast-failures/{}-{}.small.plan", file->plan.scenario, file->plan.world.seed)
             : small_path_of(command.what);
  }
  if (const std::string problem = write_small_plan(*shrunk, path); !problem.empty()) {
    return complain("shrink", problem);
  }
  print_text("{}{}", story_of(*shrunk), where_text(command.program, path));
  return interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitPassed;
}

}  // namespace holdfast::tools
