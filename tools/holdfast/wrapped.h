#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace holdfast::tools {

// `first` and then `text`, in lines of at most 80 columns that begin with `indent` blanks.
// Control characters in `words` are escaped.
std::string wrapped(std::string_view first, std::string_view words, std::size_t indent);

}  // namespace holdfast::tools
