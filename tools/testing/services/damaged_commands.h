#pragma once

// Derives damaged commands and questions from those of a test's clients.

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::testing {

// Returns `command` with one or two changes, which depend only on the arguments.  `other` is
// another command, from which a part may be taken.
std::string damaged_command(std::string command, std::string_view other, std::uint64_t seed);

}  // namespace holdfast::testing
