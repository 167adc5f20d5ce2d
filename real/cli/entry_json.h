#pragma once

// The output of --json for entries, answers and events.

#include <cstdint>
#include <string_view>

#include "protocol/model/types.h"

#include "real/cli/output.h"

namespace holdfast::tools {

// Prints one line of JSON.  The bytes are given as text if they are valid UTF-8, and otherwise in
// hexadecimal.  A time of 0 is left out.
void print_entry_json(const Output& output,
                      Position position,
                      std::string_view bytes,
                      std::uint64_t time_ms = 0);

}  // namespace holdfast::tools
