#pragma once

// The command `replay`, which plays (executes) one simulated run again and can print its trace,
// draw it, or stop it at an event.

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
  // What to replay: a seed or the path of a file.  The file may hold a plan (the settings, faults
  // and operations of one run), a recording of a real holdfastd process, or a sequence of events
  // that the model checker saved.
  std::string what;
  // Determines how the plan is generated if `what` is a seed.
  Choice choice;
  Verbosity verbosity = Verbosity::kResult;
  // Selects the lines of the trace.  The filter's `until` is replaced by the field `until` below.
  TraceFilter filter;
  // If set, the run stops at the protocol event (protocol/model/events.h) with this number, and the
  // state of each node is printed.
  std::optional<std::uint64_t> until;
  // If set, the run stops in a debugger at the protocol event with this number.
  std::optional<std::uint64_t> break_at;
  // Optional paths.  All events of the simulator's queue, such as deliveries and timers, are
  // written to the file `save_events`, and are compared with those in the file `compare_events`.
  std::string save_events;
  std::string compare_events;
  // An optional folder, which gets the files of all machines when the run ends.
  std::string save_files;
  // If true, the run is repeated in this process and in a new one, and must be the same each time.
  bool twice = false;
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
