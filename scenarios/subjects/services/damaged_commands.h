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

// Returns `command` with one of its numbers just above a power of 2 at which a narrow type ends.
// Such a number may pass a range check that refuses extreme ones.  Returns nullopt without a digit.
std::optional<std::string> with_larger_number(std::string command, std::uint64_t seed);

// Returns `command` with one of its bytes repeated, so that a word stays valid but is very long.
// Half of the results have the largest size that a member admits by default.
std::string stretched_command(std::string command, std::uint64_t seed);

}  // namespace holdfast::testing
