#pragma once

// The `explore` command: searches every schedule of a model, and writes the reports.

#include <cstdint>
#include <string>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

struct ExploreCommand {
  // How printed commands name the program, already quoted for a shell.
  std::string program;
  ModelSettings settings;
  explore::SearchOptions options;
  ExploreWatch::Limits limits;
  // The search stops after so many states.  0: the model's default applies.
  std::uint64_t states = 0;
  // Files that are asked for; the others are empty.
  std::string json;
  std::string junit;
  std::string save;    // the schedule of a violation
  std::string html;    // the page of a violation
  std::string resume;  // what an earlier search has done, and what this one has done if it stops
  std::string replay;  // a schedule that is played instead of a search
  bool list = false;
  bool trace = false;
  // Searches smaller budgets of faults first.
  bool fewest_faults = false;
};

// Returns the exit code.
int explore_command(const Explorables& subjects, const ExploreCommand& command);

}  // namespace holdfast::tools
