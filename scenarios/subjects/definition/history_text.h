#pragma once

// A text format for histories of calls, so that the checks can also be applied to histories that
// the clients of real processes recorded.  Each line holds one call, in ascending order of call
// numbers.  Empty lines and lines that begin with # are ignored:
//
//   # number name role key member called returned outcome input output
//   1 append write a 2 1000 1450 ok "<1>" ""
//   2 append write a 2 1200 - unknown "<2>" ""
//   3 get read a 1 1500 1700 ok "" "<1>"
//
// The role is write, read or other.  The outcome is ok, failed or unknown.  Member 0 means that no
// member is given.  Times are nanoseconds on one clock that all clients share, and a call with an
// unknown outcome has - in the column `returned`.  Any field may be put in double quotes, with the
// escapes \" \\ and \xNN.

#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "scenarios/subjects/definition/history.h"

namespace holdfast::testing {

std::string to_text(const History& history);

// Parses a history.  An error message names the line and says what is wrong with it.
tl::expected<History, std::string> parse_history(std::string_view text);

// Returns `bytes` as a field in double quotes, escaped so that it contains only printable ASCII.
std::string in_quotes(std::string_view bytes);

}  // namespace holdfast::testing
