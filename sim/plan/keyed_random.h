#pragma once

// Stateless random numbers: each number (a "draw") is a hash of a key that names the decision.
//
//   const KeyedRandom links = KeyedRandom(seed).at("network.delay");
//   links.at(from).at(to).draw(counter)
//
// Draws with different keys are independent, and drawing changes no state.  Removing one decision
// from a run therefore leaves all others unchanged, which is what allows a failing run to be
// reduced to a smaller one that still fails.
//
// All arithmetic uses integers; probabilities are given in parts per million (ppm).

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"
#include "protocol/env/time.h"

namespace holdfast::sim {

// 100%, in ppm.
inline constexpr std::int64_t kWhole = 1'000'000;

// An immutable key from which random numbers and further keys are derived.  It is cheap to copy.
class KeyedRandom {
 public:
  explicit constexpr KeyedRandom(std::uint64_t key) : key_(key) {}

  constexpr std::uint64_t key() const { return key_; }

  // Derives a child key for one entity or purpose.
  constexpr KeyedRandom at(std::uint64_t entity) const { return KeyedRandom(mix(key_, entity)); }

  KeyedRandom at(std::string_view name) const { return at(hash_bytes(name)); }

  // Returns 64 random bits for decision number `counter` under this key.
  constexpr std::uint64_t draw(std::uint64_t counter = 0) const { return mix(key_, counter); }

 private:
  std::uint64_t key_;
};

// The functions below map one draw to a distribution.  Do not use the same draw for anything else.

// Returns a uniformly distributed value in [0, bound).  Requires: bound > 0.
constexpr std::uint64_t below(std::uint64_t draw, std::uint64_t bound) {
  return static_cast<std::uint64_t>((static_cast<unsigned __int128>(draw) * bound) >> 64);
}

// Returns true with a probability of `ppm` in a million: never for 0, always for a million.
constexpr bool chance(std::uint64_t draw, std::int64_t ppm) {
  return static_cast<std::int64_t>(below(draw, kWhole)) < ppm;
}

// Returns a uniformly distributed value in [from, to], inclusive.  Requires: from <= to.
constexpr std::int64_t uniform(std::uint64_t draw, std::int64_t from, std::int64_t to) {
  const auto span = static_cast<std::uint64_t>(to) - static_cast<std::uint64_t>(from) + 1;
  const std::uint64_t offset = span == 0 ? draw : below(draw, span);
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(from) + offset);
}

constexpr Duration uniform(std::uint64_t draw, Duration from, Duration to) {
  return Duration::nanoseconds(uniform(draw, from.ns(), to.ns()));
}

// Returns a roughly log-uniform value in [from, to]: each range between consecutive powers of two
// is equally likely, and so is each value within such a range.  Requires: 1 <= from <= to.
constexpr std::int64_t log_uniform(std::uint64_t draw, std::int64_t from, std::int64_t to) {
  HOLDFAST_REQUIRE(1 <= from && from <= to, from, to);
  const auto first = std::bit_width(static_cast<std::uint64_t>(from)) - 1;
  const auto last = std::bit_width(static_cast<std::uint64_t>(to)) - 1;
  const auto octave = static_cast<int>(uniform(mix(draw, 1), first, last));
  const std::int64_t lowest = std::int64_t{1} << octave;
  const std::int64_t highest = lowest + (lowest - 1);
  return uniform(mix(draw, 2), from > lowest ? from : lowest, to < highest ? to : highest);
}

constexpr Duration log_uniform(std::uint64_t draw, Duration from, Duration to) {
  return Duration::nanoseconds(log_uniform(draw, from.ns(), to.ns()));
}

// Returns an index into `weights`, with a probability proportional to its weight.  Requires: the
// sum of the weights is not 0.
constexpr std::size_t weighted(std::uint64_t draw, std::span<const std::uint32_t> weights) {
  std::uint64_t sum = 0;
  for (const std::uint32_t weight : weights)
    sum += weight;
  HOLDFAST_REQUIRE(sum > 0, weights.size());
  std::uint64_t left = below(draw, sum);
  std::size_t index = 0;
  while (left >= weights[index])
    left -= weights[index++];
  return index;
}

}  // namespace holdfast::sim
