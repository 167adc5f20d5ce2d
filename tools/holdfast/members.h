#pragma once

// The commands of `holdfast` that show and change the members of a cluster, and finish an upgrade.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Adds `holdfast member ...` and `holdfast upgrade` to `app`.  Each command runs when it is parsed,
// and passes its exit code to `done`.
void add_member_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
