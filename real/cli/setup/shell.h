#pragma once

// Runs a command of the shell.

#include <string>

namespace holdfast::tools {

// Returns the exit code, or 128 plus the number of the signal that ended the shell.  Its standard
// input is empty.  Its standard output is appended to `output`, unless that is null.
int run_in_shell(const std::string& command, std::string* output = nullptr);

}  // namespace holdfast::tools
