#pragma once

// Chooses a machine to read from, so that many reading clients spread over all machines that have
// the log.

#include <tl/expected.hpp>

#include "protocol/client/cluster_client.h"
#include "protocol/link/address.h"

namespace holdfast::protocol_client {

// Returns the address at which a randomly chosen member or listener (non-voting machine) serves
// clients.  All machines are about equally likely, but the coordinator (the leader) is chosen only
// if there is no other.  If all members are out of touch, returns the one with the lowest age.
// `patience` is a timeout.  If no machine is found, returns the error from the last member that was
// asked.
ClientResult<Address> choose_reader(ClusterClient& client, Duration patience);

// Returns the first member that answers and has the status VOTING, which means that it takes full
// part in the protocol.  It prefers one that is in touch with a coordinator.  `timeout` applies to
// each member.
ClientResult<NodeId> choose_voter(ClusterClient& client, Duration timeout);

}  // namespace holdfast::protocol_client
