#pragma once

// The command `exec`, which tests unmodified servers.  It is implemented by the separate program
// holdfast-sim-exec (tools/testing/exec).

#include <optional>
#include <string>
#include <vector>

#include "tools/holdfast-sim/cli.h"

namespace holdfast::tools {

// If the command line is `exec FILE ...`, replaces this process with holdfast-sim-exec, and returns
// an exit code only if that fails.  Returns nullopt for any other command line.
std::optional<int> leave_for_exec(const std::vector<std::string>& words);

// Describes the command for --help and the manual page.
CommandInfo exec_row();

}  // namespace holdfast::tools
