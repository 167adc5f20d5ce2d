#pragma once

// Implements `holdfast status --readers`, and the warning for a reader beyond the end of the log.

#include <optional>
#include <string>

#include "real/client/client.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/output.h"

namespace holdfast::tools {

// Prints the readers of all members and listeners, and returns the exit code.
int show_readers(const Call& call, bool json, Output& output);

// Warns if `from` is beyond the position after `end`, which is unset for an empty log.
void warn_if_beyond_end(Position from, std::optional<Position> end);

// The same, with the end as the machine at `at` finds it.  Without a quick answer it does nothing.
void warn_if_beyond_end(Position from, real::Client& client, const real::Address& at);

}  // namespace holdfast::tools
