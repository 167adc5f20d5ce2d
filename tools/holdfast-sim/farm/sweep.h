#pragma once

// The command `sweep`, which plays one shard of a range of seeds that is divided among several
// processes or machines.

#include <optional>
#include <string>

#include "tools/holdfast-sim/run/campaign.h"

namespace holdfast::tools {

struct SweepCommand {
  // What to play and how.  `campaign.seeds` gives the range of the whole sweep, and selects the
  // shard that this process plays.
  Campaign campaign;
  // The folder of the sweep, which all shards share (see shard.h).
  std::string folder;
  // The real time allowed for shrinking an example of each class of failures.  If absent, failures
  // are not shrunk.
  std::optional<Duration> shrink = Duration::seconds(60);
};

// Implements the command `sweep`: plays one shard of a large range of seeds, or the rest of that
// shard, and writes the result into the folder.  The returned exit code says whether the shard is
// finished, not whether its runs passed.
int sweep_command(const SweepCommand& command);

}  // namespace holdfast::tools
