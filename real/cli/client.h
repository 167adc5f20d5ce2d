#pragma once

// The commands `append`, `submit`, `query`, `truncate`, `hand-over` and `status` of `holdfast`,
// which contact a running cluster.

#include <functional>

#include <CLI/CLI.hpp>

#include "real/cli/output.h"

namespace holdfast::tools {

// Adds these commands to `app`.  Each one runs when it is parsed, and passes its exit code to
// `done`.  `output` must outlive the commands.
void add_client_commands(CLI::App& app,
                         Output& output,
                         const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
