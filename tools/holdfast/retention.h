#pragma once

// `holdfast retention`: what the log keeps.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Each command, once parsed, runs and says how it ended.
void add_retention_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
