#pragma once

// Histories as text, so that the same checks can judge what clients of real processes recorded.
// One call per line, in ascending order of numbers; empty lines and those that begin with # are
// passed over:
//
//   # number name role key member called returned outcome input output
//   1 append write a 2 1000 1450 ok "<1>" ""
//   2 append write a 2 1200 - unknown "<2>" ""
//   3 get read a 1 1500 1700 ok "" "<1>"
//
// Roles are write, read and other; outcomes ok, failed and unknown; member 0 is none.  Times are
// nanoseconds of one clock that all clients share, and a call with an unknown outcome has - as its
// end.  Any field may stand in double quotes, with the escapes \" \\ and \xNN.

#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "tools/testing/definition/history.h"

namespace holdfast::testing {

std::string to_text(const History& history);

// The error names the line, and says what is wrong with it.
tl::expected<History, std::string> parse_history(std::string_view text);

// As a field in double quotes, in printable ASCII.
std::string in_quotes(std::string_view bytes);

}  // namespace holdfast::testing
