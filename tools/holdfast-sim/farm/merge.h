#pragma once

// The command `merge`, which adds up the results of a sweep: a range of seeds that is divided into
// parts, called shards, which separate processes simulate (shard.h).  Several sweeps can be merged
// if their programs were built from the same simulation sources.  No seed is counted twice, and
// every missing seed is reported.

#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/farm/shard.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {

struct Merged {
  // The parameters of the sweep.  If several sweeps were merged, this is the first one; the others
  // differ from it only in their seeds and shards.
  Sweep sweep;
  // The system under test; never null.
  const scenarios::Subject* subject = &scenarios::log_subject();
  // The number of distinct seeds that the sweeps were meant to run.
  std::uint64_t asked = 0;
  std::uint64_t shards = 0;
  std::uint64_t shards_finished = 0;
  Summary totals;

  // One message for each shard that has no result, and for each shard that is unfinished.
  std::vector<std::string> missing;
  std::vector<std::string> unfinished;
  // One message for each result that overlaps seeds that were already counted.  Such a result is
  // ignored entirely.
  std::vector<std::string> overlapping;
  // One message for each file that is damaged or belongs to a different sweep.
  std::vector<std::string> refused;
  // One message for each shard that was run twice with different results.
  std::vector<std::string> contradictions;
};

// Merges the sweeps in `folders`.  An error message names the folder, and says what is wrong and
// what to do.
tl::expected<Merged, std::string> merge(const std::vector<std::string>& folders);

// Returns the exit code of the most serious failure (10 to 13, see
// tools/holdfast-sim/base/record.h).  Without a failure, returns 14 if seeds are missing or too
// many are undecided, 15 if a kind of call never succeeded, and otherwise 0.
int exit_code_of(const Merged& merged);

// Returns the reasons, if any, why the seeds of all shards together have tested too little.  See
// shortfall_of() in tools/holdfast-sim/run/summary.h.
Shortfall shortfall_of(const Merged& merged);

// Returns examples of the failures in one class (FailureClass: failures with the same first
// violation).  The failures are grouped by the set of kinds of faults in their runs, because
// different sets probably mean different bugs.  The example for each group is the failure with the
// lowest seed.  If any failures of the class were shrunk (minimised), only those are considered,
// because only a shrunk run shows which faults it needs.
std::vector<FailedSeed> stories_of(const Summary& totals, const FailureClass& failure);

// summary_text() formats the result as plain text, and report_of() builds the report for JSON,
// JUnit XML and Markdown.  The report's JSON has the schema "holdfast-sim/merge/1".
std::string summary_text(const Merged& merged, std::string_view program);
Report report_of(const Merged& merged, std::string_view program);

struct MergeCommand {
  std::vector<std::string> folders;
  ReportFiles files;
  // The systems that this program tests; not empty.
  scenarios::Subjects subjects = {};
  // The name under which this program was started, quoted for the shell.
  std::string program = "holdfast-sim";
};

// Runs the command and returns its exit code.
int merge_command(const MergeCommand& command);

}  // namespace holdfast::tools
