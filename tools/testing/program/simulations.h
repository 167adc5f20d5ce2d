#pragma once

// Turns the simulations that a user has defined into subjects of the simulator.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/testing/machines/simulated.h"

namespace holdfast::tools {

// Returns one subject for each definition, whose runs the guard watches.  The definitions must
// outlive the subjects.  The error names the first thing that is wrong with a definition.
tl::expected<std::vector<std::unique_ptr<testing::Simulated>>, std::string> subjects_of(
    std::span<const testing::Definition* const> definitions);

}  // namespace holdfast::tools
