#pragma once

// The command `exec`, which another program performs (tools/testing/exec).

#include <optional>
#include <string>
#include <vector>

#include "tools/holdfast-sim/cli.h"

namespace holdfast::tools {

// If the command line is `exec FILE ...`, this replaces the process, or returns an exit code.
std::optional<int> leave_for_exec(const std::vector<std::string>& words);

// Describes the command for --help and the manual page.
CommandInfo exec_row();

}  // namespace holdfast::tools
