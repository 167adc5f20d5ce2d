#pragma once

// The decisions of `holdfast service snapshot`.

#include <optional>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Has the service write a snapshot that includes all commands so far, and returns the status of the
// member that has written it.  The member `accepted` becomes the coordinator for that, and needs no
// votes of suspended members.  If its state may contradict answers that clients have got, it
// refuses and names a position, unless `discards_from` is that position.  Requires: the client
// knows that member.
ClientResult<MemberStatus> write_service_snapshot(ClusterClient& client,
                                                  std::optional<NodeId> accepted,
                                                  Duration timeout,
                                                  std::optional<Position> discards_from = {});

}  // namespace holdfast::protocol_client
