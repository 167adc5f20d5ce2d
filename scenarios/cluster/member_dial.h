#pragma once

// What the connections of a simulated member (protocol/link/mesh.h) stand on.

#include <functional>

#include "protocol/link/mesh.h"
#include "protocol/replica/options.h"

#include "sim/network/streams.h"

namespace holdfast::scenarios {

// Its host is what Connection::remote_host() says of that machine.
protocol_link::Address member_address_of(NodeId machine);

// Connects by `streams`, which outlives it.  A call to a machine whose name is not found at that
// moment is never answered.
protocol_link::Dial member_dial(sim::Streams& streams,
                                std::function<bool(NodeId)> finds_name_of,
                                std::uint8_t port = 0);

// The hello and the founders of a member with these options.
protocol_link::NetworkOptions mesh_options(const NodeOptions& node);

}  // namespace holdfast::scenarios
