#pragma once

// Checks whether a member could start, without starting it.  Used by `holdfastd --check`.

#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/config/config.h"
#include "real/config/exit_code.h"

namespace holdfast::real {

struct Obstacle {
  // The exit code with which the member would fail.
  ExitCode code;
  // What is wrong, and what to do.
  std::string text;
};

// Checks the certificates and the data directory.  Returns a short summary of both, or the first
// problem.  It is not a problem if the member is running in the directory, so a new configuration
// can be checked before a restart.  The member's data is not changed.  Requires: config.self is
// set.
tl::expected<std::string, Obstacle> check_before_start(const Config& config);

// Returns the warnings that the member would log at its start, about its configuration and its
// certificates.
std::vector<std::string> warnings_before_start(const Config& config);

}  // namespace holdfast::real
