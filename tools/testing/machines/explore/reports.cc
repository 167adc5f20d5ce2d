#include "tools/testing/machines/explore/reports.h"

#include <fmt/format.h>

namespace holdfast::testing::checker {

std::string shown(std::string_view bytes) {
  constexpr std::size_t kLongest = 60;
  std::string text = "\"";
  for (const char c : bytes.substr(0, kLongest)) {
    const bool is_plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
    text += is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  }
  return text + (bytes.size() > kLongest ? fmt::format("\"... ({} bytes)", bytes.size()) : "\"");
}

}  // namespace holdfast::testing::checker
