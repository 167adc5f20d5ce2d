#pragma once

// `holdfast new-cluster`: writes the files of all members.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_new_cluster_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
