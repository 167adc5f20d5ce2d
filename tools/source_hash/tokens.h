#pragma once

// Reduces a C++ source or a Protobuf schema to the part that decides what a program does.

#include <string>
#include <string_view>

namespace holdfast::tools {

// The tokens of `source`, one on each line.  Comments, white space, `#include` and `#pragma once`
// lines and Protobuf's `import` statements are left out.  Adjacent string literals count as one,
// because a formatter splits them.
std::string tokens_of(std::string_view source);

}  // namespace holdfast::tools
