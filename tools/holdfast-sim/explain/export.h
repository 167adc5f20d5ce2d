#pragma once

// The command `export`, which turns a plan file into a regression test.  A plan file stores the
// settings, faults and operations of one simulated run.

#include <string>

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

struct ExportCommand {
  // The path of the plan file.
  std::string file;
  // A short name for the test, such as "lost_vote".  If empty, the name of the violated property is
  // used.
  std::string name;
  // The folder from which the regression tests load their plan files
  // (scenarios/tests/regress_test.cc).
  std::string folder = "scenarios/regress";
  // The systems that this program tests.
  scenarios::Subjects subjects = {};
};

// Writes the file NN_NAME.plan, where NN is the next free number, and prints the steps that are
// left for the user.  Returns the exit code.
int export_command(const ExportCommand& command);

}  // namespace holdfast::tools
