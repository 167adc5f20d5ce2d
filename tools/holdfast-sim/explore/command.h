#pragma once

// What a program needs in order to offer the model checker.  This header includes nothing of the
// checker, so that commands which do not explore can name its types without linking it.

#include <memory>
#include <string>
#include <vector>

namespace holdfast::tools {

// Something that the model checker can search: the log, an earlier release beside today's code, a
// user's state machine or a user's protocol.  It is defined in explorable.h.
class Explorable;

// All that one program can explore.  They are of one kind, and there is at least one.
using Explorables = std::vector<std::shared_ptr<const Explorable>>;

// The log, with all configurations of scenarios/explore/configurations.cc.
std::shared_ptr<const Explorable> explorable_log();

// Whether the file is a schedule of the model checker, in today's format or in an earlier one.
bool is_schedule(const std::string& path);

struct ScheduleReplay {
  // How printed commands name the program, already quoted for a shell.
  std::string program;
  std::string path;
  // The file for a page that shows the schedule, or empty.
  std::string html;
  // Whether to print every event and frame, even if the subject has a shorter timeline.
  bool trace = false;
};

// Plays a schedule file, prints what happens, and returns the exit code.
int replay_schedule_file(const Explorables& subjects, const ScheduleReplay& replay);

}  // namespace holdfast::tools
