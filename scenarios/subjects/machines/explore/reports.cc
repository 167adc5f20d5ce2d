#include "scenarios/subjects/machines/explore/reports.h"

#include <fmt/format.h>

#include "scenarios/subjects/definition/history_text.h"

namespace holdfast::testing::checker {

std::string shown(std::string_view bytes) {
  constexpr std::size_t kLongest = 60;
  const std::string text = holdfast::testing::in_quotes(bytes.substr(0, kLongest));
  return bytes.size() > kLongest ? fmt::format("{}... ({} bytes)", text, bytes.size()) : text;
}

}  // namespace holdfast::testing::checker
