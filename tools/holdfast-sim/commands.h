#pragma once

// The full tables of commands, for simulator_main().

#include "tools/holdfast-sim/cli.h"
#include "tools/holdfast-sim/explore/command.h"

namespace holdfast::tools {

// The commands that work for every subject.  `explorables` are the program's subjects as the model
// checker sees them.  A Subject does not provide that itself, so that holdfast-run can be linked
// without the checker.
CommandTable subject_commands(const Explorables& explorables);

// The same, and the commands that only concern the log: script, calibrate, flight and judge.
CommandTable log_commands(const Explorables& explorables);

}  // namespace holdfast::tools
