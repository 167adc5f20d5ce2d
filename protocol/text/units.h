#pragma once

// Parses and formats durations and sizes as people write them in a configuration or on a command
// line.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/namespaces.h"
#include "protocol/env/time.h"

namespace holdfast::protocol_text {

// Parses a duration such as "250ms", "1.5 h", "1w", "1h30m" or "6 minutes": numbers with units, the
// largest unit first, where "m" means minutes.  The result is rounded down to microseconds.  The
// error text says what is wrong and how to write a duration.
tl::expected<Duration, std::string> parse_duration(std::string_view text);

// Parses a size such as "512B", "1.5 GiB" or "10GB": one number and a unit.  The units kB to TB are
// powers of 1000.  The result is rounded down to whole bytes.
tl::expected<std::uint64_t, std::string> parse_size(std::string_view text);

// These two format a value so that the parsers above read it back exactly, using the largest unit
// that gives a whole number.  Requires: `time` is not negative and is a whole number of
// microseconds.
std::string write_duration(Duration time);
std::string write_size(std::uint64_t bytes);

// Formats a duration for people: "6 minutes", "1 day 12 hours".  Requires: `time` is not negative.
std::string duration_words(Duration time);

// Formats a size for people, rounded down: "80 MiB", "1.5 GiB", "12 B".
std::string size_text(std::uint64_t bytes);

}  // namespace holdfast::protocol_text
