#pragma once

// Implements `holdfast revoke` (docs/operate/access.md, Revoking a certificate).

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_revoke_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
