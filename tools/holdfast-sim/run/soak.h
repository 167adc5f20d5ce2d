#pragma once

// The command `soak`, which plays new seeds (runs one simulation for each) for a long time and
// records them in a ledger file, so that a later call can continue where this one stopped.

#include <cstdint>
#include <string>

#include "tools/holdfast-sim/run/campaign.h"

namespace holdfast::tools {

// With kYes, `soak` continues after the seeds that its ledger (ledger.h) already lists for this
// program's source hash (the hash of the sources that determine a simulated run).  With kNo, it is
// an error if the ledger lists any.
enum class Resume : std::uint8_t { kNo, kYes };

struct SoakCommand {
  // What to simulate and how.  `campaign.seeds` gives only the number of seeds and the time budget.
  // The ledger determines the first seed.
  Campaign campaign;
  Resume resume = Resume::kNo;
  // If true, seeds are played consecutively.  If false, only the first half of the runs (or of the
  // time budget) uses consecutive seeds.  The second half prefers seeds that are likely to reach
  // the rare code paths that the first half missed (guide.h).
  bool in_order = false;
  // The path of the ledger.  By default it is in the current folder, like the folder for failed
  // runs, because an installed program has no build tree.
  std::string ledger = "soak.md";
};

// Implements the command `soak`: plays seeds that have not yet been played with this source hash,
// until the count or the time budget is used up or the user presses Ctrl-C.  Finished seeds are
// written to the ledger within a minute.  Returns the exit code.
//
// If a program has several simulations and none is named, plays them in turn until one does not
// pass.
int soak_command(const SoakCommand& command);

}  // namespace holdfast::tools
