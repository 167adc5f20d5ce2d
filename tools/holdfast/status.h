#pragma once

// What `holdfast status` and `holdfast read --json` print.

#include <string>

#include "protocol/client/messages.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/output.h"

namespace holdfast::tools {

// Asks every member and prints whether appends work and a table, or one JSON object; returns the
// exit code.
int show_status(const Call& call, bool json, Output& output);

// The same every second, with JSON as one line each, until the output is closed.
int watch_status(const Call& call, bool json, Output& output);

// On a terminal, with DEL and the C1 control characters as JSON escapes; else as it is.
std::string json_for(const Output& output, std::string json);

// One line: position, and the bytes as text where they are UTF-8, else in hexadecimal digits.
std::string entry_json(const real::ReadEntry& entry);

}  // namespace holdfast::tools
