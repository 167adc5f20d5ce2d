#pragma once

// The commands `check`, `dump` and `init` of `holdfast`, which work on the data directory of one
// member.

#include <functional>
#include <string>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Returns the path of the LevelDB database, given either a member's data directory or the folder
// `log` in it.
std::string log_in(const std::string& directory);

// If root has created the data directory inside a folder that another user owns, such as
// /var/lib/holdfast, this function makes that user the directory's owner and reports the change on
// stderr.  Without the change, that user could not start the member.
void give_to_owner_of_parent(const std::string& directory);

// Adds these commands to `app`.  Each one runs when it is parsed, and passes its exit code to
// `done`.
void add_directory_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
