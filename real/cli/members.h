#pragma once

// The commands of `holdfast` that show and change the members of a cluster.

#include <functional>

#include <CLI/CLI.hpp>

#include "protocol/client/member_change.h"

#include "real/cli/call.h"
#include "real/client/client.h"

namespace holdfast::tools {

// A member gets this long to report its status.
inline constexpr Duration kStatusPatience = Duration::seconds(3);

// Asks repeatedly for the member list, because members that have just started may not listen or
// answer yet.
real::ClientResult<real::ListOfMembers> await_list(real::Client& client, Duration patience);

// Gets the present list, and returns the list after the change.
using VisibleChange = std::function<real::ClientResult<real::ListOfMembers>(
    real::Client&, real::ListOfMembers, const real::ChangeControl&)>;

// Runs `change`, and shows what it waits for: on one line of a terminal, or else with a line for
// each reason.  Returns the exit code.
int run_visibly(const Call& call, const VisibleChange& change);

// Adds `holdfast member ...` to `app`.  Each command runs when it is parsed, and passes its exit
// code to `done`.
void add_member_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
