#pragma once

#include <compare>
#include <cstdint>

namespace holdfast {

// Identifies one member of a cluster.  Valid ids are 1 to 255, and 0 means "no member".  The
// operator chooses the ids of the first members.  The id of a removed member may later be given to
// a new one (docs/internals/protocol.md, 11).
struct NodeId {
  std::uint8_t value = 0;

  constexpr auto operator<=>(const NodeId&) const = default;
};

}  // namespace holdfast
