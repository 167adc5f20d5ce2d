#pragma once

// The command `holdfast new-cluster`, which writes the configuration files, and optionally the
// certificates, for all members of a new cluster; and the commands that work on its folder later.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_new_cluster_command(CLI::App& app, const std::function<void(int exit_code)>& done);
void add_folder_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
