#pragma once

// Who is to coordinate when an operator asks for a hand-over, and names nobody.

#include <optional>
#include <vector>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Asks the members but `leaving` and those that coordinate: of those that vote who has space
// on a disk that answers, then the first in `preference`, then who has learned most.  None: nobody
// answered who could.  Blocks, for a moment where a host is gone without a word.
std::optional<NodeId> choose_successor(ClusterClient& client,
                                       const std::vector<NodeId>& preference,
                                       std::optional<NodeId> leaving = std::nullopt);

}  // namespace holdfast::protocol_client
