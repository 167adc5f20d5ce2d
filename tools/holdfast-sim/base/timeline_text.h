#pragma once

// Prints timelines (scenarios/plan/timeline.h), and passes them between processes.

#include <string>

#include "scenarios/plan/timeline.h"

namespace holdfast::tools {

// Formats one line, without a newline.  Unprintable characters are escaped.
std::string line_text(const scenarios::TimelineLine& line,
                      scenarios::Timeline::Layout layout = scenarios::Timeline::Layout::kTrace);

// Formats the lines, says how many are left out, and adds the hint.
std::string timeline_text(const scenarios::Timeline& timeline);

// Returns true if two lines say the same, whatever their times are.
bool is_same_event(const scenarios::TimelineLine& a, const scenarios::TimelineLine& b);

// Encodes a timeline for another process of the same program.  The result is printable text,
// because a dying process can only write to its standard error.
std::string pack_timeline(const scenarios::Timeline& timeline);

// Decodes the result of pack_timeline(), up to the first line that is damaged.
scenarios::Timeline unpack_timeline(const std::string& text);

}  // namespace holdfast::tools
