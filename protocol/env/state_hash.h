#pragma once

// Hashes of program states, with which the model checker recognises a state that it has already
// explored.  Code that adds to such a hash must add everything that future behaviour may depend on,
// and nothing else.

#include <compare>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "protocol/env/hash.h"

namespace holdfast {

// The 128-bit hash of a state.  Collisions are negligible for as many states as fit into memory, so
// states with equal hashes are treated as equal.
struct StateName {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend constexpr auto operator<=>(const StateName&, const StateName&) = default;

  // Combines two hashes so that their order does not matter.
  constexpr StateName& operator+=(const StateName& other) {
    low += other.low;
    high += other.high + (low < other.low ? 1 : 0);
    return *this;
  }
};

// Computes a StateName from a sequence of values.  The order of the values matters.
class StateHash {
 public:
  constexpr void add(std::uint64_t word) {
    name_ = {.high = mix(word ^ 0xa4093822299f31d0ULL, name_.high), .low = mix(name_.low, word)};
  }

  void add(std::string_view bytes) {
    add(bytes.size());
    add(hash_bytes(bytes));
    // Hashing the bytes again without the first one gives a second, nearly independent 64-bit hash.
    add(bytes.size() < 2 ? 0 : hash_bytes(bytes.substr(1)));
  }

  constexpr void add(const StateName& name) {
    add(name.high);
    add(name.low);
  }

  template <typename T>
  requires std::is_enum_v<T>

  constexpr void add(T x) { add(static_cast<std::uint64_t>(x)); }

  // Adds an object with a numeric member `value`, such as a position, a ballot or an id.
  template <typename T>

  requires requires(const T& x) {
    { x.value } -> std::convertible_to<std::uint64_t>;
  }

  constexpr void add(const T& x) { add(std::uint64_t{x.value}); }

  // Adds an Instant or a Duration.
  template <typename T>

  requires requires(const T& x) {
    { x.ns() } -> std::convertible_to<std::int64_t>;
  }

  constexpr void add(const T& x) { add(static_cast<std::uint64_t>(x.ns())); }

  template <typename T>
  constexpr void add(const std::optional<T>& x) {
    add(std::uint64_t{x.has_value()});
    if (x) add(*x);
  }

  constexpr StateName name() const { return name_; }

 private:
  StateName name_{.high = 0x13198a2e03707344ULL, .low = 0x243f6a8885a308d3ULL};
};

// Combines two hashes so that their order matters.
constexpr StateName chained(const StateName& first, const StateName& second) {
  StateHash hash;
  hash.add(first);
  hash.add(second);
  return hash.name();
}

}  // namespace holdfast
