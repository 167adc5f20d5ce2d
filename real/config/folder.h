#pragma once

// Finds a member's configuration in a folder, which the programs take in the place of a file.

#include <string>

#include <tl/expected.hpp>

namespace holdfast::real {

// Returns `place` if it is no folder, and else the only file in it that is not a client's.
tl::expected<std::string, std::string> member_configuration_at(const std::string& place);

}  // namespace holdfast::real
