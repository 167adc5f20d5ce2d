#pragma once

// The command `explore` of a user's program: every schedule of a state machine
// (docs/test/checker.md).

#include <span>
#include <string>

#include <tl/expected.hpp>

#include "tools/testing/definition/definition.h"

namespace holdfast::tools {

// `PROGRAM explore NAME ...`, given the arguments after NAME.  Returns the exit code.
int explore_own(const testing::Definition& definition, std::span<const std::string> arguments);

// Whether there is a file that says it is a schedule that explore_own() has saved.
bool is_own_schedule(const std::string& path);

// The name of the simulation that such a file is of; empty if it names none.  The error says why
// the file cannot be read.
tl::expected<std::string, std::string> simulation_of_own_schedule(const std::string& path);

// Plays it again and tells its story.  Returns the exit code, which is 2 if the machine has changed
// so much that an event of the file is no longer possible.
int replay_own_schedule(const testing::Definition& definition, const std::string& path);

}  // namespace holdfast::tools
