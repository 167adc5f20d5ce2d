#pragma once

// Commands of `holdfast` that read from a running cluster: read, tail.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "real/client/client.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/output.h"

namespace holdfast::tools {

struct Reading : CommonArguments {
  std::uint64_t from = 0;
  unsigned member = 0;
  std::string at;
};

// Adds --member and --at; `otherwise` is what the command does without them.
void add_places(CLI::App& command, Reading& arguments, const char* otherwise);

// The client port of --member or --at, or none.  False: there is no such machine, which was said.
bool find_wanted(const Reading& arguments,
                 const CLI::App& command,
                 Call& call,
                 std::optional<real::Address>& found);

// The first that answers and votes.
tl::expected<NodeId, real::Failed> choose_member(real::Client& client, const Call& call);

// Each command, once parsed, runs and says how it ended.  `output` outlives them.
void add_read_commands(CLI::App& app,
                       Output& output,
                       const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
