#pragma once

#include <cstdint>
#include <string>

#include "tools/holdfast-sim/run/campaign.h"

namespace holdfast::tools {

// Whether seeds of this core that were run before are expected.
enum class Resume : std::uint8_t { kNo, kYes };

struct SoakCommand {
  // Of its seeds the ledger chooses all but how many.
  Campaign campaign;
  Resume resume = Resume::kNo;
  // No seed is skipped.  Else the second half of the count or the budget is steered to the points
  // that the first has missed.
  bool in_order = false;
  // In the current folder, as holdfast-failures is: an installed program has no build tree.
  std::string ledger = "soak.md";
};

// Plays seeds that this build of the core has not seen, until the count, the budget or Ctrl-C, and
// keeps the ledger: what was done is in it at most a minute later.  Returns the exit code.
int soak_command(const SoakCommand& command);

}  // namespace holdfast::tools
