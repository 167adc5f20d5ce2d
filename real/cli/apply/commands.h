#pragma once

// The command `holdfast new-cluster`, which writes a cluster's folder, and the commands that work
// on that folder.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_new_cluster_command(CLI::App& app, const std::function<void(int exit_code)>& done);
void add_folder_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
