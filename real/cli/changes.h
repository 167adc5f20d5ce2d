#pragma once

// The command `holdfast changes`, which prints the feed of a service (docs/program/feed.md).

#include <functional>

#include <CLI/CLI.hpp>

#include "real/cli/output.h"

namespace holdfast::tools {

void add_changes_command(CLI::App& app,
                         Output& output,
                         const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
