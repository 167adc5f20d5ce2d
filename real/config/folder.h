#pragma once

// Finds a member's configuration in a folder, which the programs take in the place of a file.

#include <string>

#include <tl/expected.hpp>

namespace holdfast::real {

// If `place` is a folder, returns the member's configuration file in it, and otherwise `place`
// itself.  Fails unless the folder has exactly one configuration that is not a client's.
tl::expected<std::string, std::string> member_configuration_at(const std::string& place);

}  // namespace holdfast::real
