#pragma once

// The 128-bit hash by which the model checker remembers a state.
//
// The sum of several fingerprints identifies a set or multiset, regardless of order.  Two searches
// that visit states in different orders can thus be compared by one number, and the fingerprint of
// a composite state can be computed from its parts.

#include <bit>
#include <compare>
#include <cstdint>
#include <span>

#include "protocol/env/hash.h"
#include "protocol/env/state_hash.h"

namespace holdfast::explore {

// A state encoded as 32-bit words.  Their number and meaning are defined by the StateSpace.
using Words = std::span<const std::uint32_t>;

using Fingerprint = StateName;

// Hashes a sequence of words.  Both their order and their number affect the result.
constexpr Fingerprint fingerprint_of(Words words) {
  std::uint64_t low = 0x243f6a8885a308d3ULL ^ words.size();
  std::uint64_t high = 0x13198a2e03707344ULL ^ std::rotl(words.size(), 32);
  std::size_t i = 0;
  for (; i + 1 < words.size(); i += 2) {
    const std::uint64_t pair = std::uint64_t{words[i]} << 32 | words[i + 1];
    low = mix(low, pair);
    high = mix(pair ^ 0xa4093822299f31d0ULL, high);
  }
  if (i < words.size()) {
    low = mix(low, words[i]);
    high = mix(words[i] ^ 0x082efa98ec4e6c89ULL, high);
  }
  return {.high = high, .low = low};
}

// Returns e such that the probability of any fingerprint collision among `states` states is below
// 2^e.  There are fewer than states^2 / 2 pairs, and each collides with probability 2^-128.
constexpr int collision_exponent(std::uint64_t states) {
  return 2 * static_cast<int>(std::bit_width(states)) - 129;
}

}  // namespace holdfast::explore
