#pragma once

// Runs a command of a user's test program for a unit test.  The command gets a process of its own,
// because the model checker ends its process when the user's code crashes or hangs.

#include <string>
#include <vector>

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::tools {

struct CommandOutput {
  int exit_code = 0;
  // The standard output; after wrong usage, also the standard error, which says what is wrong.
  std::string text;
};

// `words` are the arguments of main_of(), without the program's name.  The standard error is passed
// on while the command runs, so that its progress is visible.
CommandOutput run_in_child(const testing::Definition& simulation, std::vector<std::string> words);

}  // namespace holdfast::tools
