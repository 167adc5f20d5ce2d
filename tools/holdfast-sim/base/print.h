#pragma once

// All text of the simulator's commands is printed here, since much of it comes from users' code and
// files.  JSON and annotations for GitHub are escaped by their own rules instead.

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace holdfast::tools {

// Text that gives no commands to a terminal or a CI system.  Control characters other than newline
// and tab become \xNN, and so does the first character of "##[", of "##vso[", and of a "::" that
// begins a line, indented or not.
std::string printable(std::string_view text);

// The same as one line.
std::string printable_line(std::string_view text);

// For text and attributes of XML 1.0, in UTF-8.  What XML cannot hold is written as \xNN.
std::string xml_escaped(std::string_view text);

template <typename... Arguments>
void print_text(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  fmt::print("{}", printable(fmt::format(format, std::forward<Arguments>(arguments)...)));
}

// A standard error that cannot be written is no reason to fail.
template <typename... Arguments>
void print_error(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  std::fputs(printable(fmt::format(format, std::forward<Arguments>(arguments)...)).c_str(), stderr);
}

}  // namespace holdfast::tools
