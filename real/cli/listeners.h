#pragma once

// The command `holdfast listeners`, which shows and manages listeners.  A listener is a machine
// that keeps a copy of the log but takes no part in Paxos.  It receives the entries from a member
// or from another listener, so the listeners form trees.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Adds the command and its subcommands to `app`.  Each one runs when it is parsed, and passes its
// exit code to `done`.
void add_listener_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
