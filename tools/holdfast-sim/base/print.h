#pragma once

// The functions through which the simulator's commands print all text.  They escape the text,
// because much of it comes from users' code and files.  JSON and GitHub annotations do not pass
// through here, since they have their own escaping rules.

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace holdfast::tools {

// Escapes `text` so that neither a terminal nor a CI system interprets any of it as a command.
// Control characters other than newline and tab become \xNN.  So does the first character of "##[",
// of "##vso[", and of a "::" at the start of a line, even an indented one.
std::string printable(std::string_view text);

// Like printable(), but the result is a single line.
std::string printable_line(std::string_view text);

// Escapes `text` for use as the content or an attribute value of an XML 1.0 element, in UTF-8.
// Bytes that XML does not allow are written as \xNN.
std::string xml_escaped(std::string_view text);

template <typename... Arguments>
void print_text(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  fmt::print("{}", printable(fmt::format(format, std::forward<Arguments>(arguments)...)));
}

// Prints to standard error.  A failure to write there is ignored.
template <typename... Arguments>
void print_error(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  std::fputs(printable(fmt::format(format, std::forward<Arguments>(arguments)...)).c_str(), stderr);
}

}  // namespace holdfast::tools
