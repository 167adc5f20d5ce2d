#pragma once

// The table [tunables] of a configuration, for people.

#include <cstdint>
#include <string>

#include "protocol/replica/options.h"

namespace holdfast::real {

// A value as a configuration has it, without quotes: "250", "136KiB", "8ms".
std::string value_text(const NodeOptions::Setting& setting, std::int64_t value);

// The whole table with its defaults, as TOML; comments say what each key is, and its range.
std::string tunables_text();

}  // namespace holdfast::real
