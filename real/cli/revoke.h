#pragma once

// Implements `holdfast revoke` (docs/operate/access.md, Revoking a certificate).

#include <functional>
#include <vector>

#include <CLI/CLI.hpp>

#include "real/cli/call.h"

namespace holdfast::tools {

void add_revoke_command(CLI::App& app, const std::function<void(int exit_code)>& done);

// Finds the keys of the members `leaving`, runs `change`, which removes those members, and then
// revokes each key that no remaining member uses.  Returns the exit code.  If a key cannot be
// found or revoked, it refuses before the change.
int remove_and_revoke(const Call& call,
                      const std::vector<NodeId>& leaving,
                      const std::function<int()>& change);

}  // namespace holdfast::tools
