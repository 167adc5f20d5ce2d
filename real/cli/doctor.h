#pragma once

// The command `holdfast doctor`, which reports current and imminent problems of a machine and its
// cluster.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_doctor_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
