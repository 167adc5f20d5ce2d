#pragma once

// `holdfast catchup`, and the same wait for other commands.

#include <functional>
#include <optional>

#include <CLI/CLI.hpp>

#include "real/client/client.h"

namespace holdfast::tools {

// Client::catchup().  If that takes long, a terminal shows how far the machine is.
real::ClientResult<std::optional<Position>> catch_up_visibly(real::Client& client,
                                                             const real::Address& at,
                                                             Duration patience);

void add_catchup_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
