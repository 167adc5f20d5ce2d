#pragma once

// Placeholders such as {id}, in the words of commands and in the texts of files.  `${id}` stays as
// it is, for shells, and `\{id}` stands for the text `{id}`.

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::exec {

using Values = std::map<std::string, std::string>;

// Returns the names of the placeholders in `text`, without their braces.
std::vector<std::string> placeholders_in(std::string_view text);

// Replaces the placeholders that have a value, and keeps the others.
std::string filled(std::string_view text, const Values& values);

}  // namespace holdfast::exec
