#pragma once

// Compares two versions of a configuration file.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::real {

// Returns each key of the file with its value, which is written as TOML unless it is a list of
// tables.
std::map<std::string, std::string> values_by_key(std::string_view text);

// The same, with a hash in the place of each value.
std::map<std::string, std::uint64_t> hashes_by_key(std::string_view text);

template <typename Value>
std::vector<std::string> differing_keys(const std::map<std::string, Value>& one,
                                        const std::map<std::string, Value>& other) {
  std::map<std::string, Value> different;
  std::ranges::set_symmetric_difference(one, other, std::inserter(different, different.end()));
  std::vector<std::string> keys;
  keys.reserve(different.size());
  for (const auto& [key, value] : different)
    keys.push_back(key);
  return keys;
}

// Returns the keys that were added, removed or given another value, sorted, such as
// "store.reserve".  A list, such as "members", is one key.  A text that is not TOML has no keys.
std::vector<std::string> changed_keys(std::string_view before, std::string_view after);

}  // namespace holdfast::real
