#pragma once

// Open files: how many this process may have, and how many of them strangers and clients may take.

#include <cstddef>
#include <cstdint>

namespace holdfast::real {

// How many this process may have; 0: that cannot be known.
std::uint64_t descriptor_limit();

// Makes that as many as is allowed without a privilege.  Before LevelDB is used, which shares out
// what it finds then.
void raise_descriptor_limit();

// How many connections there may be at a time, for each port.  Of strangers as many again may be
// about to read why they are sent away.
struct ConnectionLimits {
  std::size_t clients = 0;
  std::size_t grpc = 0;
  std::size_t strangers = 0;
  std::size_t http = 0;

  bool operator==(const ConnectionLimits&) const = default;
};

// Of so many descriptors.  The rest is the store's, which fails for good when it cannot open a
// file, and that of the connections between members.
ConnectionLimits connection_limits_for(std::uint64_t descriptors);

// Fewer than this are worth a warning.
inline constexpr std::uint64_t kDescriptorsWanted = 8192;

}  // namespace holdfast::real
