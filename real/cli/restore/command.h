#pragma once

// The commands that make members from something else than a running log: `holdfast restore` and
// `holdfast import-mesos`.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_restore_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
