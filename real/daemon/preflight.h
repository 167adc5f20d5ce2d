#pragma once

// Checks whether a member could start, without starting it.  Used by `holdfastd --check`, and at
// SIGHUP.

#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/config/config.h"
#include "real/config/exit_code.h"

namespace holdfast::real {

struct MemberExtras;

struct Obstacle {
  // The exit code with which the member would fail.
  ExitCode code;
  // The text says what is wrong, and what to do.
  std::string text;
};

// Checks the certificates and the data directory.  Returns a short summary of both, or the first
// problem.  It is not a problem if the member is running in the directory, so a new configuration
// can be checked before a restart.  The member's data is not changed.  Requires: config.self is
// set.
tl::expected<std::string, Obstacle> check_before_start(const Config& config);

// Returns why the member that runs with `running` in this process could not start again with
// `changed`, or an empty string.  Requires: running.self is set.
std::string why_restart_fails(const Config& running,
                              const Config& changed,
                              const MemberExtras& extras);

// Returns the warnings that the member would log at its start, about its configuration and its
// certificates.
std::vector<std::string> warnings_before_start(const Config& config);

}  // namespace holdfast::real
