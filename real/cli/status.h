#pragma once

// Formats the output of `holdfast status` and `holdfast read --json`.

#include <string>

#include "protocol/client/messages.h"

#include "real/cli/call.h"
#include "real/cli/output.h"

namespace holdfast::tools {

// Asks every member for its status.  Prints whether appends work and a table of the members or,
// with `json`, one JSON object.  Returns the exit code.
int show_status(const Call& call, bool json, Output& output);

// Repeats show_status() every second until the output is closed.  With `json`, each report is one
// line.
int watch_status(const Call& call, bool json, Output& output);

// Returns `json` unchanged unless `output` is a terminal, in which case DEL and the C1 control
// characters are replaced by JSON escapes.
std::string json_for(const Output& output, std::string json);

}  // namespace holdfast::tools
