#pragma once

// Splits a C++ source file or a Protobuf schema into tokens, so that a hash of the source does not
// depend on comments or formatting.

#include <string>
#include <string_view>

namespace holdfast::tools {

// Returns the tokens of `source`, one per line.  Comments, white space, `#include` and `#pragma
// once` lines and Protobuf's `import` statements are left out.  Adjacent string literals count as
// one token, because a formatter may split a long literal.
std::string tokens_of(std::string_view source);

}  // namespace holdfast::tools
