#pragma once

// Bytes that a test writes as hexadecimal digits.

#include <cstddef>
#include <string>
#include <string_view>

namespace holdfast {

inline std::string from_hex(std::string_view hex) {
  std::string bytes;
  std::string digits;
  for (const char c : hex)
    if (c != ' ') digits += c;
  for (std::size_t i = 0; i < digits.size(); i += 2)
    bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  return bytes;
}

}  // namespace holdfast
