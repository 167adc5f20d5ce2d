#pragma once

// The commands of `holdfast` that show and change the members of a cluster, and finish an upgrade.

#include <functional>

#include <CLI/CLI.hpp>

#include "real/client/client.h"

namespace holdfast::tools {

// Asks repeatedly for the member list, because members that have just started may not listen or
// answer yet.
real::ClientResult<real::ListOfMembers> await_list(real::Client& client, Duration patience);

// Adds `holdfast member ...` and `holdfast upgrade` to `app`.  Each command runs when it is parsed,
// and passes its exit code to `done`.
void add_member_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
