#pragma once

// The checks that `holdfast doctor` runs, and their results.

#include <cstdint>
#include <string>
#include <vector>

#include "real/config/config.h"

namespace holdfast::tools {

struct Finding {
  enum class Level : std::uint8_t {
    kFine,
    kWarning,  // everything works now, but may soon fail
    kProblem,
  };

  Level level = Level::kFine;
  // One word for the subject of the check, such as "disk".
  std::string topic;
  std::string text;
  // The operator's next step.  Empty if the level is kFine.
  std::string next_step = {};
};

using Findings = std::vector<Finding>;

// Checks this machine's clock and certificates.  With a member's configuration it also checks the
// data directory, the disk and the resource limits.  To time the disk it syncs an unnamed temporary
// file a few dozen times; it changes nothing else.
Findings examine_machine(const real::Config& config);

// Checks that the members' host names resolve, and examines the status that the members report,
// including their versions, clocks and certificates.  `machine` is this machine's own
// configuration.  If this machine is a listener, it is examined too.
Findings examine_cluster(const real::Config& config,
                         const real::Config& machine,
                         Duration patience);

}  // namespace holdfast::tools
