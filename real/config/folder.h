#pragma once

// Finds configurations in a folder, which the programs take in the place of a file.

#include <string>
#include <vector>

#include <tl/expected.hpp>

namespace holdfast::real {

// Returns the sorted paths of the *.toml files in `folder`, except the example.toml that the
// package installs.
std::vector<std::string> configurations_in(const std::string& folder);

// Returns `place` if it is no folder, and else the only file in it that is not a client's.
tl::expected<std::string, std::string> member_configuration_at(const std::string& place);

}  // namespace holdfast::real
