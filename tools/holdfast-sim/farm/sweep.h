#pragma once

// The command `sweep`.  A sweep is a range of seeds that is divided into parts, called shards, for
// several processes or machines.  The command plays one shard: it runs one simulation for each of
// the shard's seeds.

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
  // The real time allowed for shrinking (minimising) one failed run from each group of similar
  // failures.  If absent, failures are not shrunk.
  std::optional<Duration> shrink = Duration::seconds(60);
};

// Implements the command `sweep`: plays one shard of a large range of seeds, or the rest of a shard
// that was interrupted, and writes the result into the folder.  The returned exit code says whether
// the shard is finished, not whether its runs passed.
int sweep_command(const SweepCommand& command);

}  // namespace holdfast::tools
