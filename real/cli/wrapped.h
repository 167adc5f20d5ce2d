#pragma once

// Word wrapping for terminal output.

#include <cstddef>
#include <string>
#include <string_view>

namespace holdfast::tools {

// Returns `first` followed by `words`, wrapped at 80 columns and ending with a newline.  Lines
// after the first begin with `indent` spaces.  Control characters in `words` are escaped.
std::string wrapped(std::string_view first, std::string_view words, std::size_t indent);

}  // namespace holdfast::tools
