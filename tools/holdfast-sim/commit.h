#pragma once

// Derives the first seed of a series of simulated runs from the id of a git commit.  Each commit
// thus tests different seeds, and the same commit tests the same seeds on every machine.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Returns the commit id in lower case.  `text` is either a full id of 40 or 64 hexadecimal digits,
// or "ci" to read the id from the CI system's environment variables.  An abbreviated id is refused,
// because it would give different seeds.  An error message says what is wrong and what to do.
tl::expected<std::string, std::string> find_commit(std::string_view text);

// Returns the XXH3-64 hash of the id's characters, shifted right by 24 bits so that the seed is
// short enough to type.  This function must never change, because reports of old runs name such
// seeds.
std::uint64_t first_seed_of(std::string_view id);

// Returns true if the environment variable GITHUB_ACTIONS is "true".
bool running_on_github();

}  // namespace holdfast::tools
