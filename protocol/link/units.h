#pragma once

// Lengths of time and sizes as people write them in a configuration.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

namespace holdfast::real {

// "250ms", "2s", "5m", "1h": a whole number and a unit (us, ms, s, m, h, d).  The error says what
// is wrong and how it is written.
tl::expected<Duration, std::string> parse_duration(std::string_view text);

// "512B", "256KiB", "4MiB", "1GiB": a whole number and a unit.
tl::expected<std::uint64_t, std::string> parse_size(std::string_view text);

// As these read them, with the largest unit of which it is a whole number.  Requires: not negative,
// and whole microseconds.
std::string write_duration(Duration time);
std::string write_size(std::uint64_t bytes);

// For people: "80 MiB", "1.5 GiB", "12 B"; rounded down.
std::string size_text(std::uint64_t bytes);

}  // namespace holdfast::real
