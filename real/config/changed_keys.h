#pragma once

// Takes the text of a configuration file apart, and compares two versions of it.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::real {

// Returns true for the four keys of [tls] that hold a PEM text or its path, such as "tls.key".
bool is_pem_key(std::string_view key);

// Returns false for a key whose change needs a restart.  The keys of [roles] return true although
// SIGHUP does not apply them, because a restart would not apply them either.
bool is_reloaded(const std::string& key);

// Returns a configuration that means the same, except that it holds no PEM text of [tls].
std::string without_pem_texts(const std::string& text);

// Returns the part of a machine's configuration that a client needs besides the members and its
// certificates.  All else stays behind, also the comments, because it may hold secrets.
std::string part_for_clients(const std::string& text);

// Returns the lines of a TOML text.  A string of several lines stays within one element.
std::vector<std::string> toml_lines(std::string_view text);

// Returns each key of the file with its value, which is written as TOML unless it is a list of
// tables.
std::map<std::string, std::string> values_by_key(std::string_view text);

// The same, with a hash in the place of each value.  The keys of is_pem_key() are left out, because
// the result is sent to other machines, and must not depend on where the certificates are kept.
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
