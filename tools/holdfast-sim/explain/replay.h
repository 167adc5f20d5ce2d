#pragma once

// The command `replay`, which plays one run again and can print its trace, draw it, or stop it at
// an event.

#include <cstdint>
#include <optional>
#include <string>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/trace.h"
#include "tools/holdfast-sim/picture/picture.h"

namespace holdfast::tools {

enum class Verbosity : std::uint8_t {
  kQuiet,   // Prints only the fingerprint (the hash of all events).
  kResult,  // Prints a description of the run and its result.
  kTrace,   // Also prints every event of the run.
};

struct ReplayCommand {
  // What to replay: a seed, or the path of a plan file, of a recording of holdfastd, or of a
  // schedule of the model checker.
  std::string what;
  // Determines how the plan is generated if `what` is a seed.
  Choice choice;
  Verbosity verbosity = Verbosity::kResult;
  // Selects the lines of the trace.  The filter's `until` is replaced by the field `until` below.
  TraceFilter filter;
  // If set, the run stops at the protocol event with this number, and the state of each node is
  // printed.
  std::optional<std::uint64_t> until;
  // If set, the run stops in a debugger at the protocol event with this number.
  std::optional<std::uint64_t> break_at;
  // Optional paths.  All world events are written to the file `save_events`, and are compared with
  // those in the file `compare_events`.
  std::string save_events;
  std::string compare_events;
  // Optional paths for visualisations of the run (tools/holdfast-sim/picture/picture.h), and the
  // part of the run that they show.
  std::string html;
  std::string perfetto;
  PictureWindow window;

  bool draws() const { return !html.empty() || !perfetto.empty(); }
};

// Implements the command `replay`, which plays one run again.  Returns the exit code.
int replay_command(const ReplayCommand& command);

// Plays the run only to write the files `html` and `perfetto`, and prints nothing.  Returns an
// error message, or an empty string on success.
std::string draw_run(const ReplayCommand& command);

}  // namespace holdfast::tools
