#pragma once

// Serialises a sequence of numbers and strings, for state that the model checker stores as bytes.
// Equal sequences give equal bytes.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/env/check.h"

namespace holdfast::testing::checker {

inline void pack(std::string& bytes, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7)
    bytes += static_cast<char>(number | 0x80);
  bytes += static_cast<char>(number);
}

inline void pack(std::string& bytes, std::string_view text) {
  pack(bytes, text.size());
  bytes += text;
}

// Reads back, in the same order, the values that pack() wrote.
class Unpacker {
 public:
  explicit Unpacker(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t number() {
    std::uint64_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
      HOLDFAST_REQUIRE(!rest_.empty());
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      number |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return number;
    }
  }

  std::string text() {
    const std::uint64_t size = number();
    HOLDFAST_REQUIRE(size <= rest_.size(), size, rest_.size());
    std::string text(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return text;
  }

 private:
  std::string_view rest_;
};

}  // namespace holdfast::testing::checker
