#pragma once

// Converts the timestamps of log entries to and from human-readable text.

#include <cstdint>
#include <string>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Formats a time in Unix milliseconds, like "2026-03-01T02:10:00.250Z".
std::string time_text(std::uint64_t ms);

// Parses a time and returns it in Unix milliseconds.  The accepted forms are:
// - "90m" or "2 hours ago": that long before `now_ms`.
// - "02:10": the most recent occurrence of that time of day.
// - "2026-03-01", "today" or "yesterday": the start of that day, unless a time of day follows.
// - An RFC 3339 timestamp.
// - "@1798311514": Unix seconds.
//
// A time without Z, UTC or an offset is local time.  The error text says how to write a time.
tl::expected<std::uint64_t, std::string> parse_time(const std::string& text, std::uint64_t now_ms);

std::uint64_t wall_ms();

}  // namespace holdfast::tools
