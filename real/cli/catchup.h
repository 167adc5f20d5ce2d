#pragma once

// The command `holdfast catchup`, which waits until members have every acknowledged log entry and
// know that it is committed, and a helper that lets other commands do the same.

#include <functional>
#include <optional>

#include <CLI/CLI.hpp>

#include "real/client/client.h"

namespace holdfast::tools {

// Calls Client::catchup() to wait for the machine at the address `at`.  If that takes long and
// stderr is a terminal, shows that machine's progress.
real::ClientResult<std::optional<Position>> catch_up_visibly(real::Client& client,
                                                             const real::Address& at,
                                                             Duration patience);

void add_catchup_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
