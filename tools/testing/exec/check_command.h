#pragma once

// A check of the history that is a command of the user's.  It runs on the real machine.

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

// Returns what stands for {input} in a write: the key and the call's number, such as "a_12_".
std::string input_of(const testing::Call& call);

// The command reads one line of JSON for each call.  It exits with 0 if the history is right.  If
// not, it prints why and exits with 1.  If it takes too long, the run is undecided.  No process of
// the command outlives it, or the simulator.
testing::Check check_by_command(const ServerTest::CheckCommand& command);

// Tries the command on a history of one open call.  Returns true if it accepts that without reading
// it, and so would accept anything.
bool is_idle(const ServerTest::CheckCommand& command);

}  // namespace holdfast::exec
