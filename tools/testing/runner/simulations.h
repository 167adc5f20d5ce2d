#pragma once

// Turns the simulations that a user has defined into Subjects, the systems under test on which the
// simulator's commands work.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/subjects/machines/simulated.h"

namespace holdfast::tools {

// Returns one subject for each definition.  Their runs are checked for non-deterministic behaviour
// (guard.h).  The definitions must outlive the subjects.  The error describes the first problem in
// a definition.
tl::expected<std::vector<std::unique_ptr<testing::Simulated>>, std::string> subjects_of(
    std::span<const testing::Definition* const> definitions);

}  // namespace holdfast::tools
