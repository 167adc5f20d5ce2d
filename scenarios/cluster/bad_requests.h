#pragma once

// Requests that a member must refuse, because their client lacks the role or they are invalid.

#include <cstdint>
#include <string>

#include "scenarios/cluster/client_calls.h"
#include "scenarios/cluster/rpc_client.h"

namespace holdfast::scenarios {

// True if the client of `request` may not make it, under the roles and revocations of `list`.
// Until the log has roles, those of the members' files apply.  `list` may be null.
bool is_forbidden(const MemberListPtr& list, const protocol_client::Request& request);

// Sends the request that `which` picks to the machine `at`, natively or by gRPC, and shows a wrong
// answer to the judge `access`.  Blocks the calling fiber.  Returns "" for the right error, and
// otherwise describes the answer; that includes temporary errors, which the judge does not see.
std::string send_bad_request(ClientCalls& calls, RpcClient& rpc, NodeId at, std::uint32_t which);

}  // namespace holdfast::scenarios
