#pragma once

// A violation usually contradicts something that was said earlier.  Its text names that event as
// traces do, "#29", so that a reader knows where to look.

#include <cstdint>
#include <string>

#include "protocol/model/types.h"

namespace holdfast::properties {

// A position, and the event that said something about it.
struct Claim {
  Position position;
  std::uint64_t seq = 0;
};

// " at #29".  Empty for 0: a run begins with a boot, which claims nothing.
inline std::string at_event(std::uint64_t seq) {
  return seq == 0 ? std::string() : " at #" + std::to_string(seq);
}

}  // namespace holdfast::properties
