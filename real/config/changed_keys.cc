#include "real/config/changed_keys.h"

#include <set>

#include "real/client/config_reader.h"
#include "real/client/toml.h"

namespace holdfast::real {
namespace {

// Adds the keys of `one` that `other` lacks, or has with another value.
void add_differences(const toml::table& one,
                     const toml::table& other,
                     const std::string& prefix,
                     std::set<std::string>& keys) {
  const toml::table none;
  for (const auto& [key, value] : one) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* const table = value.as_table()) {
      const toml::table* const counterpart = other[key].as_table();
      add_differences(*table, counterpart == nullptr ? none : *counterpart, name + ".", keys);
    } else if (one[key] != other[key]) {
      keys.insert(name);
    }
  }
}

}  // namespace

std::vector<std::string> changed_keys(std::string_view before, std::string_view after) {
  const toml::table one = parse_toml(before, "").value_or(toml::table());
  const toml::table other = parse_toml(after, "").value_or(toml::table());
  std::set<std::string> keys;
  add_differences(one, other, "", keys);
  add_differences(other, one, "", keys);
  return {keys.begin(), keys.end()};
}

}  // namespace holdfast::real
