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

// The result of a check that has found no obstacle.
struct Clearance {
  std::string text;
  // True if the text warns of the directory's format or of an address.
  bool has_warning = false;
};

// Returns true if `path` belongs to another user than this process's.  The member's user could not
// open the files that this process creates in such a data directory.
bool is_of_another_user(const std::string& path);

// Checks the certificates and the data directory.  Returns a short summary of both, or the first
// problem.  It is not a problem if the member is running in the directory, so a new configuration
// can be checked before a restart.  The member's data is not changed.  Requires: config.self is
// set.
tl::expected<Clearance, Obstacle> check_before_start(const Config& config);

// `running` is the configuration of the member in this process.  Returns why `changed` does not
// describe that same member, or an empty string if it does.  Requires: running.self is set.
std::string why_foreign(const Config& running, const Config& changed);

// Returns why the running member could not restart with `changed` now, or an empty string if it
// could.  Requires: why_foreign() returns an empty string.
std::string why_restart_fails(const Config& running,
                              const Config& changed,
                              const MemberExtras& extras);

// Returns a warning if the folder `log` in the data directory is a symbolic link or a mount point,
// or else an empty string.  Requires: config.self is set.
std::string why_log_is_apart(const Config& config);

// Returns the warnings that the member would log at its start, about its configuration and its
// certificates.
std::vector<std::string> warnings_before_start(const Config& config);

}  // namespace holdfast::real
