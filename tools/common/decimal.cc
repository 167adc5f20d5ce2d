#include "tools/common/decimal.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::tools {
namespace {

// Rewrites `value` without leading zeros.  Returns what is wrong, or nothing.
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

}  // namespace

CLI::Validator decimal() {
  return {rewrite_as_decimal<std::uint64_t>, ""};
}

void make_integers_decimal(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    // The descriptions of checks follow the colon.
    const std::string name = option->get_type_name();
    const std::string type = name.substr(0, name.find(':'));
    if (type == "UINT") option->transform(decimal());
    if (type == "INT") option->transform(CLI::Validator(rewrite_as_decimal<std::int64_t>, ""));
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
    make_integers_decimal(*command);
}

}  // namespace holdfast::tools
