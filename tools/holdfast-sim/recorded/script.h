#pragma once

// The command `holdfast-sim script`.  It executes golden traces (text files with commands and their
// expected output), and either compares the actual output with the expected one or writes the
// actual output into the files.

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::tools {

struct ScriptCommand {
  std::vector<std::string> files;
  enum class Do : std::uint8_t { kCompare, kRewrite } what = Do::kCompare;
};

// Returns the exit code: 0 if every file matched or was rewritten; 2 if a file cannot be read,
// written or parsed; 12 if the output differed or a checked property was violated.  If both 2 and
// 12 apply, the result is 12.
int script_command(const ScriptCommand& command);

}  // namespace holdfast::tools
