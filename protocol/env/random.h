#pragma once

// The interface through which a node gets random numbers.

#include <cstdint>

#include "protocol/env/check.h"
#include "protocol/env/time.h"

namespace holdfast {

// The purpose of a random number.  Each purpose has its own stream of numbers, which does not
// depend on how often the other streams are used.  So if one random decision is removed from a
// simulated run, the other streams still return the same numbers.
enum class RandomStream : std::uint8_t {
  kBootNonce = 1,
  kBackoff = 2,     // How long to wait before a retry.
  kPeerChoice = 3,  // Which peer to ask first.
  kWorkload = 4,    // What an application on the node does next.
  kElection = 5,    // How long to wait before starting an election.
  kRecovery = 6,    // How long to wait before asking other machines for their status again.
};

// A node's only source of randomness.
class Random {
 public:
  virtual ~Random() = default;

  // Returns the next number of `stream`, uniformly distributed over all 64-bit values.
  virtual std::uint64_t draw(RandomStream stream) = 0;

  // Returns a uniformly distributed number in [0, bound).  Requires: bound > 0.
  std::uint64_t below(RandomStream stream, std::uint64_t bound) {
    HOLDFAST_REQUIRE(bound > 0, stream);
    return share(stream, bound);
  }

  // Returns a uniformly distributed duration in [from, to), or `from` if the two are equal.
  // Requires: from <= to.
  Duration between(RandomStream stream, Duration from, Duration to) {
    HOLDFAST_REQUIRE(from <= to, from, to, stream);
    const auto span = static_cast<std::uint64_t>((to - from).ns());
    return from + Duration::nanoseconds(static_cast<std::int64_t>(share(stream, span)));
  }

 private:
  std::uint64_t share(RandomStream stream, std::uint64_t whole) {
    return static_cast<std::uint64_t>((static_cast<unsigned __int128>(draw(stream)) * whole) >> 64);
  }
};

}  // namespace holdfast
