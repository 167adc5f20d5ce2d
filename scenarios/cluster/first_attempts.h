#pragma once

// For the judge `first_attempt`.  All other calls of a run are repeated until they succeed, which
// would hide a call that always fails when it has work to do, or that is needlessly slow.

#include <functional>
#include <optional>

#include "scenarios/cluster/cluster.h"

namespace holdfast::scenarios {

// Plays the run until its argument returns true.  Returns false if the run ends or stalls before.
using RunUntil = std::function<bool(const std::function<bool()>&)>;

// Waits until the cluster is at rest, and appends once at the coordinator.  At the moment of the
// acknowledgement, when the other machines do not know yet that the entry is chosen, each machine
// reads once at a drawn level.  One member may be down meanwhile, and reads after its restart.
// Requires: all machines are healed.
// Returns a machine that has not come to rest, if `run` has given up waiting for that.
std::optional<NodeId> judge_first_attempts(Cluster& cluster,
                                           const ClusterOptions& options,
                                           const RunUntil& run);

}  // namespace holdfast::scenarios
