#pragma once

// Lets a user's command check the history of a run, which is the list of the clients' calls and
// their results.  The command runs on the real machine, not in the simulation.

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

// Returns a check that runs the command.  The command reads one line of JSON for each call.  It
// exits with 0 if the history is correct, and otherwise prints why and exits with 1.  If it takes
// too long, the run is undecided.  Any process that the command has started is killed when the
// command or the simulator ends.
testing::Check check_by_command(const ServerTest::CheckCommand& command);

// Tries the command on a history of one unanswered call.  Returns true if the command succeeds
// without reading its input, which means that it would accept any history.
bool is_idle(const ServerTest::CheckCommand& command);

}  // namespace holdfast::exec
