#pragma once

// Lengths of time and sizes as people write them in a configuration or on a command line.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_link {

// "250ms", "1.5 h", "1w", "1h30m", "6 minutes": numbers with units, the largest first; m is
// minutes. Rounded down to microseconds.  The error says what is wrong and how it is written.
tl::expected<Duration, std::string> parse_duration(std::string_view text);

// "512B", "1.5 GiB", "10GB": a number and a unit; kB to TB are powers of 1000.  Rounded down.
tl::expected<std::uint64_t, std::string> parse_size(std::string_view text);

// As these read them, with the largest unit of which it is a whole number.  Requires: not negative,
// and whole microseconds.
std::string write_duration(Duration time);
std::string write_size(std::uint64_t bytes);

// For people: "6 minutes", "1 day 12 hours".  Requires: not negative.
std::string duration_words(Duration time);

// For people: "80 MiB", "1.5 GiB", "12 B"; rounded down.
std::string size_text(std::uint64_t bytes);

}  // namespace holdfast::protocol_link
