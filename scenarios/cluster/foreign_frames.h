#pragma once

// Builds foreign frames (messages), which a member must reject.  Such a frame comes from another
// cluster on the same network, from another log, from a member with another member list, or from a
// process that is no member.

#include <cstdint>

#include "protocol/env/network.h"

#include "protocol/model/types.h"
#include "protocol/node.h"
#include "protocol/replica/options.h"

namespace holdfast::scenarios {

// Returns a well-formed frame like one that a member with `options` would send, except for one
// field that makes it foreign.  The random number `draw` chooses that field and the message, which
// is about a position close to `near`.  The message would do harm if it were believed: it promises
// the highest ballot, announces a value that was never chosen, or truncates the whole log.
Frame foreign_frame(const NodeOptions& options, Position near, std::uint64_t draw);

// Returns such a frame for `receiver`, from a member that has kept its directory of an earlier log
// with the same configuration.  Returns null if `receiver` cannot tell the two logs apart.
Frame frame_of_earlier_log(const Node& receiver, std::uint64_t draw);

}  // namespace holdfast::scenarios
