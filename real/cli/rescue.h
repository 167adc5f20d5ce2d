#pragma once

// The `holdfast rescue` commands, which recover a log after a majority of its members has been
// lost.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_rescue_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
