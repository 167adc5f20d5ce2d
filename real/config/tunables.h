#pragma once

// Formats the [tunables] table of a configuration file, which holds the protocol's tuning
// parameters, as readable text.

#include <cstdint>
#include <string>

#include "protocol/replica/options.h"

namespace holdfast::real {

// Formats a value as it is written in a configuration, but without quotes: "250", "136KiB", "8ms".
std::string value_text(const NodeOptions::Setting& setting, std::int64_t value);

// Returns the whole table with its defaults as TOML, with comments that give each key's meaning and
// range.
std::string tunables_text();

}  // namespace holdfast::real
