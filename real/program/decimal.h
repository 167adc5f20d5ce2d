#pragma once

// Strict parsing of integers on a command line.  By default the argument parser, CLI11, reads 0100
// as octal 64, an empty value as 0, and both -1 and a number with too many digits as the largest
// unsigned number.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include <CLI/CLI.hpp>

namespace holdfast::tools {
namespace decimal_detail {

// Rewrites `value` without leading zeros.  Returns an error message, or "" on success.
template <typename Integer>
std::string rewrite_as_decimal(std::string& value) {
  std::string digits = value.substr(std::min(value.find_first_not_of(" \t\n"), value.size()));
  const bool is_negative = digits.starts_with('-');
  if (digits.starts_with('+')) digits.erase(0, 1);
  const std::size_t prefix = is_negative ? 1 : 0;
  const bool is_hexadecimal = digits.find("0x") == prefix || digits.find("0X") == prefix;
  if (is_hexadecimal) digits.erase(prefix, 2);
  Integer number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number, is_hexadecimal ? 16 : 10);
  if (error == std::errc::result_out_of_range) return "'" + value + "' has too many digits";
  if (error != std::errc() || stop != end) {
    return "'" + value + "' is not a whole number" + (is_negative ? " of 0 or more" : "");
  }
  value = std::to_string(number);
  return "";
}

}  // namespace decimal_detail

// Returns a validator for Option::transform() that accepts a non-negative integer, in decimal or,
// after 0x, in hexadecimal.
inline CLI::Validator decimal() {
  return {decimal_detail::rewrite_as_decimal<std::uint64_t>, ""};
}

// Applies this strict parsing to every integer option and positional argument of `app` and its
// subcommands; signed ones may be negative.  Call it after all options have been added.  It
// recognizes integers by their type names, so an option with a custom type_name() needs its own
// transform(decimal()).
inline void make_integers_decimal(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    // The descriptions of checks follow the colon.
    const std::string name = option->get_type_name();
    const std::string type = name.substr(0, name.find(':'));
    if (type == "UINT") option->transform(decimal());
    if (type == "INT")
      option->transform(CLI::Validator(decimal_detail::rewrite_as_decimal<std::int64_t>, ""));
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
    make_integers_decimal(*command);
}

}  // namespace holdfast::tools
