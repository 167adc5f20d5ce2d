#include "real/cli/setup/shell.h"

#include "real/program/child.h"

namespace holdfast::tools {

int run_in_shell(const std::string& command, std::string* output) {
  constexpr int kCannotRun = 127;
  const auto result =
      run_child({.words = {"sh", "-c", command},
                 .program = "/bin/sh",
                 .output = output != nullptr ? ChildOptions::kCollect : STDOUT_FILENO});
  if (!result) return kCannotRun;
  if (output != nullptr) *output += result->output;
  return result->exit_code;
}

}  // namespace holdfast::tools
