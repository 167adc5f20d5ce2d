#pragma once

// The command of `holdfast` that finishes an upgrade.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Adds `holdfast upgrade` to `app`.  It runs when it is parsed, and passes its exit code to `done`.
void add_upgrade_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
