#pragma once

// The commands `read` and `tail` of `holdfast`, which read entries from a running cluster.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "real/cli/call.h"
#include "real/cli/output.h"
#include "real/client/client.h"

namespace holdfast::tools {

struct Reading : CommonArguments {
  std::uint64_t from = 0;
  unsigned member = 0;
  std::string at;
};

// Adds the options --member and --at to `command`.  `otherwise` is the part of the help text that
// says which machines the command reads from if neither option is given.
void add_places(CLI::App& command, Reading& arguments, const char* otherwise);

// Sets `found` to the client address that --member or --at selects, and leaves it unset if neither
// option was given.  If the option is invalid, prints an error and returns false.
bool find_wanted(const Reading& arguments,
                 const CLI::App& command,
                 Call& call,
                 std::optional<real::Address>& found);

// Adds these commands to `app`.  Each one runs when it is parsed, and passes its exit code to
// `done`.  `output` must outlive the commands.
void add_read_commands(CLI::App& app,
                       Output& output,
                       const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
