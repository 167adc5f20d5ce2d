#pragma once

// The `holdfast retention` commands, which show and change how much of the log is kept.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Adds these commands to `app`.  Each one runs when it is parsed, and passes its exit code to
// `done`.
void add_retention_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
