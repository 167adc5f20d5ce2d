#pragma once

// The process's limit of open file descriptors, and the share of it that incoming connections may
// use.

#include <cstddef>
#include <cstdint>

namespace holdfast::real {

// Returns how many descriptors this process may have open, or 0 if the limit cannot be read.
std::uint64_t descriptor_limit();

// Raises the soft limit to the hard limit.  Call it before LevelDB is first used, because LevelDB
// derives the number of files that it keeps open from the limit at that time.
void raise_descriptor_limit();

// The maximum number of simultaneous connections of each kind.  `strangers` limits the connections
// that have not completed their handshake.  The same limit applies separately to refused
// connections, which stay open until the refusal has been sent.
struct ConnectionLimits {
  std::size_t clients = 0;
  std::size_t grpc = 0;
  std::size_t strangers = 0;
  std::size_t http = 0;

  bool operator==(const ConnectionLimits&) const = default;
};

// Returns the limits for a process that may open `descriptors` files.  The remaining descriptors
// are reserved for the connections between members and for the store, which stops permanently if it
// cannot open a file.
ConnectionLimits connection_limits_for(std::uint64_t descriptors);

// A descriptor limit below this value deserves a warning.
inline constexpr std::uint64_t kDescriptorsWanted = 8192;

}  // namespace holdfast::real
