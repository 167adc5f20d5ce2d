#pragma once

// The simulator's commands also run inside users' programs (holdfast::testing).

#include <cstdint>
#include <string>

namespace holdfast::tools {

// From now on this is a user's program of that name.  `digest` names its code and becomes a part of
// source_hash(), so that a changed state machine does not pass for the one that wrote a file.
void become_own_program(std::string name, std::uint64_t digest);

// What messages call the simulator: "holdfast-sim", or that name.
const std::string& simulator_name();

}  // namespace holdfast::tools
