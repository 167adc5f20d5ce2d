#pragma once

// The declarations that a program needs to offer the model checker's commands.  This header
// includes none of the model checker's headers, so other commands can use these types without
// linking the model checker.

#include <memory>
#include <string>
#include <vector>

namespace holdfast::tools {

// A system that the model checker can search: holdfast's replicated log, a cluster that mixes an
// earlier release with the current code, a user's state machine, or a user's protocol.  The class
// is defined in explorable.h.
class Explorable;

// All systems that one program can explore.  There is at least one, and all are of the same kind
// (for example, all are state machines).
using Explorables = std::vector<std::shared_ptr<const Explorable>>;

// Returns the replicated log as a system to explore.  It offers all the configurations (named
// initial states with limits on events) in scenarios/explore/configurations.cc.
std::shared_ptr<const Explorable> explorable_log();

// Returns true if the file is a schedule of the model checker (a list of events to replay), in the
// current format or in an earlier one.
bool is_schedule(const std::string& path);

struct ScheduleReplay {
  // The program's name for use in printed command lines, already quoted for a shell.
  std::string program;
  std::string path;
  // The path for an HTML page that shows the schedule.  If empty, no page is written.
  std::string html;
  // If true, every event and network message is printed, even if the system under test offers a
  // shorter description of the schedule.
  bool trace = false;
  // If true, liveness is checked after the last event, even if the file does not ask for it.
  bool liveness = false;
};

// Replays a schedule file, prints what happens, and returns the exit code.
int replay_schedule_file(const Explorables& subjects, const ScheduleReplay& replay);

}  // namespace holdfast::tools
