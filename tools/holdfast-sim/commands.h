#pragma once

// The complete tables of commands that a simulator program passes to simulator_main() (cli.h).

#include "tools/holdfast-sim/cli.h"
#include "tools/holdfast-sim/explore/command.h"

namespace holdfast::tools {

// Returns the commands that work for every subject (system under test).  `explorables` are the
// model checker's descriptions of the program's subjects.  They are passed separately, and are not
// part of the class Subject, so that holdfast-run can be linked without the model checker.
// If there is none, the table has no `explore`.
CommandTable subject_commands(const Explorables& explorables);

// Returns the commands of subject_commands(), and also those that apply only to holdfast's
// replicated log: `script` (recorded/script.h), `calibrate` (explore/calibrate.h), and `flight` and
// `judge` (recorded/real_trace.h).
CommandTable log_commands(const Explorables& explorables);

}  // namespace holdfast::tools
