#pragma once

// The model checker's command `explore`, which tries every possible order of a model's events and
// writes reports of the result.

#include <cstdint>
#include <string>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

struct ExploreCommand {
  // The program's name for use in printed command lines, already quoted for a shell.
  std::string program;
  ModelSettings settings;
  explore::SearchOptions options;
  ExploreWatch::Limits limits;
  // The maximum number of states to search.  0 selects the model's default.
  std::uint64_t states = 0;
  // The paths of files that the user has given.  An empty path means that the file is not wanted.
  std::string json;
  std::string junit;
  std::string save;    // receives the schedule (sequence of events) that leads to a violation
  std::string html;    // receives an HTML page that shows the violation
  std::string resume;  // holds the progress of a stopped search, so that it can be continued
  std::string replay;  // a schedule file to replay instead of searching
  bool list = false;
  bool trace = false;
  // If true, the search starts with lower limits on the number of faults and then raises them, so
  // that a violation is reported with the fewest faults that cause it.
  bool fewest_faults = false;
};

// Runs the command and returns its exit code.
int explore_command(const Explorables& subjects, const ExploreCommand& command);

}  // namespace holdfast::tools
