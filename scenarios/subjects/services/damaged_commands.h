#pragma once

// Derives damaged commands and questions from those of a test's clients.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::testing {

// Returns `command` with one or two changes, which depend only on the arguments.  `other` is
// another command, from which a part may be taken.
std::string damaged_command(std::string command, std::string_view other, std::uint64_t seed);

// Returns `command` with one of its numbers replaced by one that is just too large for a narrow
// type, such as 16 bits.  Such a number can pass a range check that refuses only extreme ones.
// Returns nullopt if the command has no digit.
std::optional<std::string> with_larger_number(std::string command, std::uint64_t seed);

// Returns `command` with one of its bytes repeated, so that a word stays valid but is very long.
// Half of the results have the largest size that a member admits by default.
std::string stretched_command(std::string command, std::uint64_t seed);

}  // namespace holdfast::testing
