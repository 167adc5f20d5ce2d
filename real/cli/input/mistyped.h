#pragma once

// "Did you mean ...?" suggestions for mistyped commands and flags.

#include <string>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Call this after `app` has rejected a command line.  Returns a message that names the unknown
// command or flag and suggests the closest one.  Returns an empty string if the error has another
// cause.
std::string mistyped_text(const CLI::App& app);

}  // namespace holdfast::tools
