#pragma once

// Where to read, so that many readers spread over all machines that have the log.

#include <tl/expected.hpp>

#include "protocol/client/cluster_client.h"
#include "protocol/link/address.h"

namespace holdfast::protocol_client {

// The client port of a machine without a vote, or of a member; of the coordinator only if there is
// no other.  Every machine is as likely as the next, about.  The error is that of the last member
// asked.
ClientResult<Address> choose_reader(ClusterClient& client, Duration patience);

}  // namespace holdfast::protocol_client
