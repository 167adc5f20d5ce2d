#pragma once

// ByteSet is a set of numbers from 0 to 255, stored as a bitmap that is cheap to copy.

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace holdfast {

struct ByteSet {
  // The number n is in the set if bit n % 64 of word n / 64 is set.
  std::array<std::uint64_t, 4> words{};

  constexpr ByteSet() = default;

  // Makes a set of numbers below 64: n is in the set if bit n of `bits` is set.
  explicit constexpr ByteSet(std::uint64_t bits) : words{bits} {}

  static constexpr ByteSet of(std::size_t number) {
    ByteSet set;
    set.words[number / 64] = std::uint64_t{1} << number % 64;
    return set;
  }

  // Returns the set of all numbers below `end`.
  static constexpr ByteSet below(std::size_t end) {
    ByteSet set;
    for (std::size_t i = 0; i < end / 64; ++i)
      set.words[i] = ~std::uint64_t{0};
    if (end % 64 != 0) set.words[end / 64] = (std::uint64_t{1} << end % 64) - 1;
    return set;
  }

  constexpr bool contains(std::size_t number) const {
    return (words[number / 64] >> number % 64 & 1) != 0;
  }

  constexpr int size() const {
    int size = 0;
    for (const std::uint64_t word : words)
      size += std::popcount(word);
    return size;
  }

  constexpr bool empty() const { return *this == ByteSet(); }

  // Returns true if the set has at least `count` elements.  Cheaper than size() for small counts.
  constexpr bool has(std::size_t count) const {
    if (count == 0) return true;
    for (std::uint64_t word : words)
      for (; word != 0; word &= word - 1)
        if (--count == 0) return true;
    return false;
  }

  constexpr bool operator==(const ByteSet&) const = default;

  constexpr ByteSet operator|(const ByteSet& other) const {
    ByteSet set = *this;
    for (std::size_t i = 0; i < words.size(); ++i)
      set.words[i] |= other.words[i];
    return set;
  }

  constexpr ByteSet operator&(const ByteSet& other) const {
    ByteSet set = *this;
    for (std::size_t i = 0; i < words.size(); ++i)
      set.words[i] &= other.words[i];
    return set;
  }

  constexpr ByteSet operator-(const ByteSet& other) const {
    ByteSet set = *this;
    for (std::size_t i = 0; i < words.size(); ++i)
      set.words[i] &= ~other.words[i];
    return set;
  }
};

// Calls visit(number) for each number in the set, in ascending order.
template <typename Visit>
constexpr void for_each(const ByteSet& set, Visit&& visit) {
  for (std::size_t i = 0; i < set.words.size(); ++i)
    for (std::uint64_t left = set.words[i]; left != 0; left &= left - 1)
      visit(64 * i + static_cast<std::size_t>(std::countr_zero(left)));
}

}  // namespace holdfast
