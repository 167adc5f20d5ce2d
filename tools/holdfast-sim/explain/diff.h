#pragma once

// The command `diff`, which finds the first difference between two simulated runs.

#include <string>

#include "tools/holdfast-sim/base/choice.h"

namespace holdfast::tools {

struct DiffCommand {
  // The two runs.  Each is a seed or the path of a plan file, which stores a plan: the settings,
  // faults and operations of one run.
  std::string first;
  std::string second;
  // Determines how the plan of a seed is generated.  Not used for plan files.
  Choice choice;
  unsigned jobs = 1;
  // If true, events that differ only in their time count as equal.
  bool ignore_times = false;
};

// Executes both runs and prints the first protocol event (protocol/model/events.h) in which they
// differ.  Returns the exit code: 0 if the runs are the same, 1 if they differ.
int diff_command(const DiffCommand& command);

}  // namespace holdfast::tools
