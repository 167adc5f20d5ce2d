#include "tools/holdfast-sim/explain/shrink.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "real/program/interrupt.h"
#include "real/program/progress_line.h"

#include "properties/impacts.h"
#include "scenarios/plan/shrink.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explain/explain.h"
#include "tools/holdfast-sim/explain/plan_runner.h"
#include "tools/holdfast-sim/explain/story.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;

constexpr std::int64_t kSecond = 1'000'000'000;

}  // namespace

std::string settings_text(const RunPlan& plan) {
  std::string text;
  for (const auto& [name, value] : scenarios::list_unusual_settings(plan))
    text += fmt::format("  setting    {} {}\n", name, value);
  return text;
}

PlanSize size_of(const RunPlan& plan, const SeedRecord& record) {
  return {.members = static_cast<std::size_t>(plan.world.nodes),
          .faults = plan.faults.size(),
          .operations = plan.operations.size(),
          .settings = scenarios::list_unusual_settings(plan).size(),
          .events = record.found.empty() ? 0 : record.found.front().event};
}

std::string to_string(const PlanSize& size) {
  std::string text = fmt::format("{} members, {} faults, {} operations, {} non-default settings",
                                 size.members,
                                 size.faults,
                                 size.operations,
                                 size.settings);
  if (size.events != 0) text += fmt::format(", {} events", size.events);
  return text;
}

tl::expected<Shrunk, std::string> shrink(const RunPlan& plan, const ShrinkOptions& options) {
  PlanRunner plan_runner({.jobs = options.jobs, .budget = options.budget});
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
  ProgressLine line;
  scenarios::ShrinkHooks hooks;
  hooks.first_failing = [&](const scenarios::ShrinkCandidates& candidates) {
    return plan_runner.first_failing(candidates, *name);
  };
  hooks.stopped = [&] { return plan_runner.stopped(); };
  hooks.improved = [&](const RunPlan& smaller, std::string_view pass) {
    if (!options.progress || !line.is_due()) return;
    line.show(fmt::format("shrinking ({}): {} faults, {} operations, {} members; {} runs, {} s",
                          pass,
                          smaller.faults.size(),
                          smaller.operations.size(),
                          smaller.world.nodes,
                          grouped(plan_runner.runs()),
                          plan_runner.real_ns() / kSecond));
  };
  shrunk.plan = scenarios::shrink(plan, failure_point(*first), hooks);
  shrunk.complete = !plan_runner.stopped();
  const auto last = plan_runner.play(shrunk.plan, PlanRunner::Until::kEnd);
  if (!last) return tl::unexpected<std::string>("interrupted");
  shrunk.record = *last;
  shrunk.record.members = member_count(shrunk.plan);
  shrunk.events = std::exchange(shrunk.record.events, {});
  shrunk.after = size_of(shrunk.plan, shrunk.record);
  if (options.explain) {
    plan_runner.extend(*options.explain);
    shrunk.explanation = explain(shrunk.plan, *name, plan_runner);
  }
  shrunk.runs = plan_runner.runs();
  shrunk.real_ns = plan_runner.real_ns();
  return shrunk;
}

std::string small_path_of(const std::string& path) {
  constexpr std::string_view kEnding = ".plan";
  const std::string_view stem = path.ends_with(kEnding)
                                    ? std::string_view(path).substr(0, path.size() - kEnding.size())
                                    : std::string_view(path);
  return std::string(stem) + ".small.plan";
}

std::string write_small_plan(const Shrunk& shrunk, const std::string& path) {
  return write_plan_file(
      path, shrunk.plan, shrunk.record, fmt::format("shrunk from {}\n", to_string(shrunk.before)));
}

std::string story_of(const Shrunk& shrunk) {
  return fmt::format("{}\n  from {}\n  to   {}\n  {} runs in {}{}\n",
                     to_string(shrunk.name),
                     to_string(shrunk.before),
                     to_string(shrunk.after),
                     grouped(shrunk.runs),
                     seconds_text(shrunk.real_ns),
                     shrunk.complete ? "" : "; stopped early, so a smaller run may exist") +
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
  const auto shrunk = shrink(file->plan, command.options);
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
