#pragma once

// The command `holdfast listeners`, which shows and manages the trees of listeners.  A listener is
// a machine that learns the log from a member or another listener, and does not vote.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Adds the command and its subcommands to `app`.  Each one runs when it is parsed, and passes its
// exit code to `done`.
void add_listener_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
