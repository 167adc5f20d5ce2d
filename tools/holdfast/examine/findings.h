#pragma once

// What `holdfast doctor` looks at.

#include <cstdint>
#include <string>
#include <vector>

#include "real/config/config.h"

namespace holdfast::tools {

struct Finding {
  enum class Level : std::uint8_t {
    kFine,
    kWarning,  // it works, and may not for long
    kProblem,
  };

  Level level = Level::kFine;
  // One word: "disk".
  std::string topic;
  std::string text;
  // Empty if it is fine.
  std::string next_step = {};
};

using Findings = std::vector<Finding>;

// Clock and certificates; for a member's file also its directory, disk and limits.  Syncs a file
// without a name a few dozen times, and changes nothing.
Findings examine_machine(const real::Config& config);

// Names, and what the members say: also their versions, clocks and certificates.
Findings examine_cluster(const real::Config& config, Duration patience);

}  // namespace holdfast::tools
