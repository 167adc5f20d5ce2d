#pragma once

// Dialing and options for the connections between simulated members
// (protocol/link/mesh.h).

#include <functional>

#include "protocol/link/mesh.h"
#include "protocol/replica/options.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/addresses.h"

namespace holdfast::scenarios {

// Returns a function that opens connections through `streams`, which must outlive the function.  If
// `finds_name_of` returns false for the target at that moment, the attempt hangs forever.
protocol_link::Dial member_dial(sim::Streams& streams, std::function<bool(NodeId)> finds_name_of);

// Returns the options for the connections of a member with the options `node`: the first frame that
// it sends on a connection (its hello), and the addresses of the members with which the log began.
protocol_link::NetworkOptions mesh_options(const NodeOptions& node);

}  // namespace holdfast::scenarios
