#pragma once

// Loads and replays the plan files of past failures.  A plan file stores the settings, faults and
// operations of one simulated run.  The command `run` plays (replays) these files before it starts
// its random runs.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/plan/plan_file.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

struct PastPlanFile {
  // The name of the file, without its folder, and its path.
  std::string name;
  std::string path;
  scenarios::PlanFile file;
};

// The plan file of a past failure, and the result of replaying it.
struct PastRun {
  PastPlanFile capsule;
  SeedRecord record;
  // If not empty, the failure is quarantined (known and tolerated), and this text gives the reason
  // (quarantine.h).
  std::string quarantined;
  // True if the run has tested nothing (is_unexpectedly_undecided).
  bool is_undecided = false;
};

// Loads every *.plan file in `folder`, sorted by name.  An error message names the file and the
// line, and says what to do.
tl::expected<std::vector<PastPlanFile>, std::string> load_past(const std::string& folder,
                                                               scenarios::Subjects subjects);

// Plays all files in worker processes, and calls `told` with each result, in order.  Returns
// nullopt if the user interrupted the program.
std::optional<std::vector<PastRun>> play_past(std::vector<PastPlanFile> capsules,
                                              unsigned jobs,
                                              const std::function<void(PastRun&)>& told);

// Summarises the results, for example as "3 played: 2 passed, 1 failed (0 of them quarantined)".
std::string past_text(std::span<const PastRun> past);

// Returns the exit code of the most serious failure that is not quarantined, or 0 if there is none.
int exit_code_of(std::span<const PastRun> past);

}  // namespace holdfast::tools
