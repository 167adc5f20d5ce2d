#pragma once

// Formats and parses the values of options and faults, for the simulator's output and for plan
// files, which store the options and faults of one run (plan.h).  Parsing a formatted value gives
// exactly the original value.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/time.h"

#include "sim/plan/faults.h"

namespace holdfast::sim {

// Uses the largest unit that gives a whole number, for example "1500ms", "42us" or "0s".
std::string format_duration(Duration duration);
std::optional<Duration> parse_duration(std::string_view text);

// Parses a decimal number with an optional '-'.  No other characters are allowed.
std::optional<std::int64_t> parse_integer(std::string_view text);
// Parses a decimal number, or a hexadecimal one with the prefix 0x.
std::optional<std::uint64_t> parse_unsigned(std::string_view text);

// Returns the name under which a plan file stores Fault::group (faults.h): "nodes", "links" or
// "key".
std::string_view group_name(GroupMeaning meaning);
std::string format_group(GroupMeaning meaning, const Group& group);
std::optional<Group> parse_group(GroupMeaning meaning, std::string_view text);

// Returns the name under which a plan file stores Fault::arg (faults.h): "direction", "variant",
// "n", "rate", "share" or "by".
std::string_view arg_name(ArgMeaning meaning);
std::string format_arg(ArgMeaning meaning, std::int64_t arg);
std::optional<std::int64_t> parse_arg(ArgMeaning meaning, std::string_view text);
// Returns an example of a valid value, for error messages.
std::string_view arg_example(ArgMeaning meaning);

std::optional<Target> parse_target(std::string_view text);

// Parses a comma-separated list of node ids, such as "1,3".
std::optional<NodeSet> parse_nodes(std::string_view text);

}  // namespace holdfast::sim
