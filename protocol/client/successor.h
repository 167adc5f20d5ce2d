#pragma once

// Chooses the next coordinator (leader) when an operator asks the current one to step down without
// naming a successor.

#include <optional>
#include <vector>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Asks the members for their status and picks a voting member that is neither `leaving` nor the
// coordinator.  It prefers members whose disk responds and has space, then those with a service
// that is ready, then the earliest in `preference`, then the one that has most of the chosen
// entries.  Returns nullopt if no suitable member answered.  The call blocks, and waits briefly for
// each host that does not respond, but never for more than half of the time that remains until
// `deadline`.
std::optional<NodeId> choose_successor(ClusterClient& client,
                                       const std::vector<NodeId>& preference,
                                       std::optional<NodeId> leaving = std::nullopt,
                                       Instant deadline = Instant::never());

}  // namespace holdfast::protocol_client
