#pragma once

// Compares two versions of a configuration file.

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::real {

// Returns the keys that were added, removed or given another value, sorted, such as
// "store.reserve".  A list, such as "members", is one key.  A text that is not TOML has no keys.
std::vector<std::string> changed_keys(std::string_view before, std::string_view after);

}  // namespace holdfast::real
