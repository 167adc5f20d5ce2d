#pragma once

// The project's two hash functions.  hash_bytes() hashes bytes to 64 bits.  mix() combines two
// numbers into one, and is used to derive pseudo-random numbers and to hash a sequence one number
// at a time.  The results are stored in files and sent over the network, so neither function may
// ever change.

#include <cstdint>
#include <string_view>

namespace holdfast {

// Returns the XXH3-64 hash of `bytes`, with seed 0.
std::uint64_t hash_bytes(std::string_view bytes);

// Hashes two 64-bit numbers into one.  The order of the arguments matters.
constexpr std::uint64_t mix(std::uint64_t a, std::uint64_t b) {
  const unsigned __int128 product =
      static_cast<unsigned __int128>(a ^ 0x9e3779b97f4a7c15ULL) * (b ^ 0xe7037ed1a0b428dbULL);
  const std::uint64_t folded =
      static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
  std::uint64_t x = folded ^ (a + (b << 32 | b >> 32));
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return x ^ (x >> 31);
}

// Guards against changes of mix(): existing files and network frames contain its results.
static_assert(mix(0, 1) == 0xfdfcdbccceb16053 && mix(1, 0) == 0x3b5880fc82567968);

}  // namespace holdfast
