#pragma once

// Identifies the build of this program: its version, commit and source hash (see build_stamp.h).

#include <cstdint>
#include <string>
#include <string_view>

#include "real/program/build_stamp.h"

namespace holdfast::tools {

// Returns a hash of the running executable and of the shared libraries that it has loaded, except
// those in /lib and /usr/lib.  The hash is never 0.  A file that cannot be read counts as a fixed
// value.
std::uint64_t program_digest();

// The file name that this process was started with.  The simulator's messages use this name instead
// of a fixed one, because users can link the simulator's commands into their own programs.
std::string simulator_name();

// Formats `value` as 16 hexadecimal digits, the format of hashes in all output.
std::string hex16(std::uint64_t value);

// Returns a line with the simulator's name, version and source hash.  The line omits the commit,
// which does not affect how a run goes.
std::string program_line(std::uint64_t code_digest = 0);

// Returns the output of `--version` for `program`: its name, version, commit and source hash.
std::string version_line(std::string_view program, std::uint64_t code_digest = 0);

}  // namespace holdfast::tools
