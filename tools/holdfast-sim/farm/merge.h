#pragma once

// One account of a whole sweep, or of several of one core: what the shards in one or more folders
// come to.  No seed is ever counted twice, and none is left out in silence.

#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/farm/shard.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {

struct Merged {
  // What was swept, and by which core.  Of several sweeps: the first; they differ in seeds and
  // shards only.
  Sweep sweep;
  // The subject of the sweep's scenario; never null.
  const scenarios::Subject* subject = &scenarios::log_subject();
  // Seeds of all sweeps, each once.
  std::uint64_t asked = 0;
  std::uint64_t shards = 0;
  std::uint64_t shards_finished = 0;
  Summary account;

  // A line each.
  std::vector<std::string> missing;
  std::vector<std::string> unfinished;
  // Results of which something is counted already: nothing of them is counted.
  std::vector<std::string> overlapping;
  // Files that are damaged, or of another sweep.
  std::vector<std::string> refused;
  // A shard that was played twice and came out differently.
  std::vector<std::string> contradictions;
};

// An error names the folder, what is wrong with it and what to do.
tl::expected<Merged, std::string> merge(const std::vector<std::string>& folders);

// 10 to 13 by the heaviest failure; 14 if seeds are missing; else 0.
int exit_code_of(const Merged& merged);

// Of the failures of a class, one for each set of faults that they need: as far as is known, one
// for each bug.  The one with the lowest seed, of those shrunk if there are any: what is not shrunk
// tells nothing of what it needs.
std::vector<FailedSeed> stories_of(const Summary& account, const FailureClass& failure);

// The account for people, and for the other formats: the JSON has schema "holdfast-sim/merge/1".
std::string summary_text(const Merged& merged, std::string_view program);
Report report_of(const Merged& merged, std::string_view program);

struct MergeCommand {
  std::vector<std::string> folders;
  ReportFiles files;
  // The subjects of the program; not empty.
  scenarios::Subjects subjects = {};
  // As this program was called, quoted for the shell.
  std::string program = "holdfast-sim";
};

// Returns the exit code.
int merge_command(const MergeCommand& command);

}  // namespace holdfast::tools
