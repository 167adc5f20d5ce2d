#include "real/config/changed_keys.h"

#include <sstream>

#include "protocol/env/hash.h"

#include "real/client/config_reader.h"
#include "real/client/toml.h"

namespace holdfast::real {
namespace {

void add_values(const toml::table& table,
                const std::string& prefix,
                std::map<std::string, std::string>& values) {
  for (const auto& [key, value] : table) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* const inner = value.as_table()) {
      add_values(*inner, name + ".", values);
      continue;
    }
    // Values are formatted as JSON, because it has only one spelling for each value, so equal
    // values give equal texts.  For strings, numbers and lists of them, the result is valid TOML
    // too.
    std::ostringstream text;
    text << toml::json_formatter(value, toml::format_flags::allow_unicode_strings);
    values[name] = text.str();
  }
}

}  // namespace

std::map<std::string, std::string> values_by_key(std::string_view text) {
  std::map<std::string, std::string> values;
  add_values(parse_toml(text, "").value_or(toml::table()), "", values);
  return values;
}

std::vector<std::string> changed_keys(std::string_view before, std::string_view after) {
  return differing_keys(values_by_key(before), values_by_key(after));
}

std::map<std::string, std::uint64_t> hashes_by_key(std::string_view text) {
  std::map<std::string, std::uint64_t> hashes;
  for (const auto& [key, value] : values_by_key(text))
    hashes[key] = hash_bytes(value);
  return hashes;
}

}  // namespace holdfast::real
