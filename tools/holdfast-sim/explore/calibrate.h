#pragma once

// The command `holdfast-sim calibrate`, which tests the model checker.  It searches published
// models and compares the numbers of states with the published figures.

#include <string>
#include <vector>

namespace holdfast::tools {

struct CalibrateCommand {
  std::vector<std::string> names;  // The models to search; empty means all.
  std::string json;                // The path for a JSON report; empty means none.
};

// Runs the command and returns its exit code.
int calibrate_command(const CalibrateCommand& command);

}  // namespace holdfast::tools
