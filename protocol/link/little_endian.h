#pragma once

// Reads and writes fixed-width little-endian integers, as used in frames and files.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/env/check.h"
#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

// Appends the lowest `bytes` bytes of `number` to `out`.
inline void put_number(std::string& out, std::uint64_t number, std::size_t bytes) {
  for (std::size_t i = 0; i < bytes; ++i)
    out.push_back(static_cast<char>(number >> (8 * i) & 0xff));
}

// Removes a number of `bytes` bytes from the front of `in` and returns it.  Requires: `in` has at
// least that many bytes.
inline std::uint64_t take_number(std::string_view& in, std::size_t bytes) {
  HOLDFAST_REQUIRE(in.size() >= bytes, in.size(), bytes);
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < bytes; ++i)
    number |= std::uint64_t{static_cast<unsigned char>(in[i])} << (8 * i);
  in.remove_prefix(bytes);
  return number;
}

}  // namespace holdfast::protocol_link
