#pragma once

// Addresses, dialing and options for the connections between simulated members
// (protocol/link/mesh.h).

#include <functional>

#include "protocol/link/mesh.h"
#include "protocol/replica/options.h"

#include "sim/network/streams.h"

namespace holdfast::scenarios {

// Returns the address of a simulated machine.  Its host equals Connection::remote_host() on
// connections from that machine.
protocol_link::Address member_address_of(NodeId machine);

// Returns a function that opens connections through `streams`, which must outlive the function.  If
// `finds_name_of` returns false for the target at that moment, the attempt hangs forever.
protocol_link::Dial member_dial(sim::Streams& streams,
                                std::function<bool(NodeId)> finds_name_of,
                                std::uint8_t port = 0);

// Returns the options for the connections of a member with the options `node`: the first frame that
// it sends on a connection (its hello), and the addresses of the members with which the log began.
protocol_link::NetworkOptions mesh_options(const NodeOptions& node);

}  // namespace holdfast::scenarios
