#pragma once

// The logic of the command `holdfast service snapshot`.

#include <optional>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Has the service write a snapshot that includes all commands so far, and returns the status of the
// member that has written it.  `accepted`, if set, is the member whose state the operator declares
// right.  That member becomes the coordinator and writes the snapshot, even if suspended members
// disagree.  If its state may contradict answers that clients have got, it refuses and names a
// position; pass that position as `discards_from` to give those answers up.  Requires: the client
// knows the member `accepted`.
ClientResult<MemberStatus> write_service_snapshot(ClusterClient& client,
                                                  std::optional<NodeId> accepted,
                                                  Duration timeout,
                                                  std::optional<Position> discards_from = {});

}  // namespace holdfast::protocol_client
