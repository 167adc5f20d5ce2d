#pragma once

// The command `holdfast install`.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// The exit code of `holdfast install --step` for a user who needs sudo (EX_NOPERM).
inline constexpr int kExitNeedsRoot = 77;

// Adds the command to `app`.  It runs when it is parsed, and passes its exit code to `done`.
void add_install_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
