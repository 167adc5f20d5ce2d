#pragma once

// Helpers for citing earlier events of a simulated run in the message that reports a violated
// property.  A violation usually contradicts an earlier event, so its message gives that event's
// sequence number in the form that traces use, such as "#29".

#include <cstdint>
#include <string>

#include "protocol/model/types.h"

namespace holdfast::properties {

// A position, and the sequence number of the event that reported something about it.
struct Claim {
  Position position;
  std::uint64_t seq = 0;
};

// Returns text such as " at #29", or an empty string if `seq` is 0.  Event 0 never needs to be
// cited, because it only reports that a node has started.
inline std::string at_event(std::uint64_t seq) {
  return seq == 0 ? std::string() : " at #" + std::to_string(seq);
}

}  // namespace holdfast::properties
