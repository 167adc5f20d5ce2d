#pragma once

// The command `shrink`, which reduces a failing run to the smallest run that still fails in the
// same way.  It works on the run's plan, which lists its settings, faults and operations and can be
// saved in a plan file.  The algorithm is in scenarios/plan/shrink.h.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <tl/expected.hpp>

#include "scenarios/plan/run_plan.h"
#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/failure.h"

namespace holdfast::tools {

struct ShrinkOptions {
  unsigned jobs = 1;
  // The real time allowed for shrinking and explaining.  When it is used up, the smallest plan so
  // far is played for the report, and is the result.
  std::optional<Duration> budget;
  // The most real time for explaining the failure (explain.h), within `budget`.  If absent, no
  // explanation is produced.
  std::optional<Duration> explain = Duration::seconds(20);
  // If true, the progress is shown (base/progress.h).
  bool progress = true;
};

PlanSize size_of(const scenarios::RunPlan& plan, const SeedRecord& record);

// Formats the size without the number of members, for example as "23 faults, 120 operations, 14
// non-default settings, 8213 events".
std::string to_string(const PlanSize& size);

struct Shrunk {
  scenarios::RunPlan plan;
  FailureName name;
  PlanSize before;
  PlanSize after;
  // The result of running the shrunk plan to its end.
  SeedRecord record;
  // The readable list of events (timeline) of the shrunk run up to its failure (story.h).  Empty if
  // the run has too many events to read.
  scenarios::Timeline events;
  // Says which parts of the plan the failure needs, and when it became inevitable (explain.h).
  std::string explanation;
  std::uint64_t runs = 0;
  std::int64_t real_ns = 0;
  // True if shrinking ran to completion, and false if ShrinkOptions::budget or Ctrl-C ended it.
  bool complete = false;
};

// Shrinks `plan`, running smaller variants of it in worker processes.  Returns an error message if
// the plan does not fail or the user interrupts.
tl::expected<Shrunk, std::string> shrink(const scenarios::RunPlan& plan,
                                         const ShrinkOptions& options);

struct ShrinkCommand {
  // The run to shrink: a seed, or the path of a plan file.
  std::string what;
  // Determines how the plan is generated if `what` is a seed.
  Choice choice;
  ShrinkOptions options;
  // The path for the shrunk plan file.  If empty, the file is written beside the original file or,
  // for a seed, into the folder holdfast-failures.
  std::string out;
  // The name under which this program was started, quoted for the shell.
  std::string program = "holdfast-sim";
};

// Returns the path for a shrunk plan file.  Both "a.plan" and "a.small.plan" give "a.small.plan".
std::string small_path_of(const std::string& path);

// Writes the shrunk plan to `path`.  Returns an error message, or an empty string on success.
std::string write_small_plan(const Shrunk& shrunk, const std::string& path);

// Returns the full report: the sizes before and after shrinking, the time spent, and then
// small_run_text().
std::string story_of(const Shrunk& shrunk);

// Describes the shrunk run: its settings, faults and operations, its timeline, and the explanation
// of its failure.
std::string small_run_text(const Shrunk& shrunk);

// Returns true if the report should describe the failure with the protocol events of holdfast's
// log.  If a user's own check has failed, the report lists the user's calls instead.
bool shows_log_events(const Shrunk& shrunk);

// Lists the settings that differ from their defaults, one per line.
std::string settings_text(const scenarios::RunPlan& plan);

// Returns two lines: the path of the shrunk plan file, and the command that replays it.
std::string where_text(const std::string& program, const std::string& path);

// Runs the command and returns its exit code.
int shrink_command(const ShrinkCommand& command);

}  // namespace holdfast::tools
