#pragma once

// The times of entries as people read and write them.

#include <cstdint>
#include <string>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Unix milliseconds as "2026-03-01T02:10:00.250Z".
std::string time_text(std::uint64_t ms);

// "90m", "2 hours ago": so long before `now_ms`.  "02:10": the last time that the clock showed
// that. "2026-03-01", "today" and "yesterday": the beginning of that day, unless a time follows.
// RFC 3339.  "@1798311514": Unix seconds.  Without Z, UTC or an offset, times are local.  The error
// says how they are written.
tl::expected<std::uint64_t, std::string> parse_time(const std::string& text, std::uint64_t now_ms);

std::uint64_t wall_ms();

}  // namespace holdfast::tools
