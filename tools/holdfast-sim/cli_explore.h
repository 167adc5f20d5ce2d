#pragma once

// Adds the model checker's subcommands, `explore` and `calibrate`, to the command-line parser.

#include <functional>
#include <string>

#include "tools/holdfast-sim/explore/calibrate.h"
#include "tools/holdfast-sim/explore/command.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {

// Adds the subcommand `explore`, and returns the function that runs it after the command line has
// been parsed.  `program` is the program's name for use in printed command lines, already quoted
// for a shell.
std::function<int()> add_explore(CLI::App& app, Explorables subjects, std::string program);

void add_calibrate(CLI::App& app, CalibrateCommand& command);

}  // namespace holdfast::tools
