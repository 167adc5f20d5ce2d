#pragma once

// What can be known of a member's start without starting it, for `holdfastd --check`.

#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/config/config.h"
#include "real/config/exit_code.h"

namespace holdfast::real {

struct Obstacle {
  // What the member would end with.
  ExitCode code;
  // What is wrong, and what to do.
  std::string text;
};

// Reads the certificates and looks at the directory: what there is to say of both, when nothing is
// wrong.  A directory that a member has open is no obstacle, so that a new configuration can be
// tried beside the member that it is for.  Nothing is changed.  Requires: config.self.
tl::expected<std::string, Obstacle> look_before_start(const Config& config);

// What the member would warn of at its start: its configuration, and the dates of certificates.
std::vector<std::string> warnings_before_start(const Config& config);

}  // namespace holdfast::real
