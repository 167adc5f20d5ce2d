#pragma once

// The decisions of `holdfast service snapshot`.

#include <optional>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Has the service write a snapshot that includes all commands so far, and returns the status of the
// member that has written it.  The member `accepted` becomes the coordinator for that, and needs no
// votes.  Requires: the client knows that member.
ClientResult<MemberStatus> write_service_snapshot(ClusterClient& client,
                                                  std::optional<NodeId> accepted,
                                                  Duration timeout);

}  // namespace holdfast::protocol_client
