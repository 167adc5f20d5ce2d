#pragma once

// Lines up the cells of a table for a terminal.

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <vector>

namespace holdfast::tools {

template <std::size_t kColumns>
std::string aligned_rows(const std::vector<std::array<std::string, kColumns>>& rows) {
  std::array<std::size_t, kColumns - 1> widths{};
  for (const auto& row : rows) {
    for (std::size_t column = 0; column < widths.size(); ++column)
      widths[column] = std::max(widths[column], row[column].size());
  }
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t column = 0; column < widths.size(); ++column)
      text.append(row[column]).append(widths[column] + 2 - row[column].size(), ' ');
    text += row.back() + "\n";
  }
  return text;
}

}  // namespace holdfast::tools
