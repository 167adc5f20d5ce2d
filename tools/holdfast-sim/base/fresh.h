#pragma once

// Repeats a run in a newly executed process, to check that the run is deterministic.  The new
// process has different memory addresses and no state left over from earlier runs.

#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "sim/determinism.h"

namespace holdfast::tools {

// Names the run to repeat: `what` is a seed or a plan file (which stores the settings, faults and
// operations of one run), and `arguments` are the other arguments for the command `replay`.
struct FreshRun {
  std::string what;
  std::vector<std::string> arguments;
};

struct FreshResult {
  // The hash of all events.
  std::uint64_t fingerprint = 0;
  // All that the process has printed, which includes the text of an AnswerLog.
  std::string output;
};

// Returns true in a process that the functions below have started.
bool is_fresh_process();

// Executes the run in a new process.  An error message says how that process ended.
tl::expected<FreshResult, std::string> run_afresh(const FreshRun& run);

// Executes the run in a new process and returns all its events.
tl::expected<sim::EventLog, std::string> events_afresh(const FreshRun& run);

}  // namespace holdfast::tools
