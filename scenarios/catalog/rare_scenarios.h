#pragma once

// Scenarios for code paths that random runs hardly ever reach.  A soak test of such a scenario must
// reach the coverage points listed in its Scenario::reaches.  Each function generates the plan of
// one scenario from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// A deposed coordinator's write reaches a member that has already truncated that position, and that
// does not know the ballot of the newer coordinator.
RunPlan draw_deposed_by_truncation(std::uint64_t seed, sim::Profile profile);

// A member loses its disk, recovers, and is then restarted with a backup from before the loss.
// Votes that others have counted disappear, which the protocol does not promise to survive.  So the
// plan always has the fault profile `beyond` (no limits on faults), regardless of `profile`.
RunPlan draw_restored_backup(std::uint64_t seed, sim::Profile profile);

// A member restarts from an older copy of its disk while the only member that could notice is down.
// The plan always has the profile `beyond` (no limits on faults), regardless of `profile`.
RunPlan draw_older_copy_unseen(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
