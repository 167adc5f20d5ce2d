#pragma once

// Implements `holdfast status --readers`, and the refusal of a position beyond the end of the log.

#include "real/cli/call.h"
#include "real/cli/output.h"
#include "real/client/client.h"

namespace holdfast::tools {

// Prints the readers of all members and listeners, and returns the exit code.
int show_readers(const Call& call, bool json, Output& output);

// Fails with kPastEnd if `from` is beyond the next position of the log, because a reader would
// skip the entries in between.  After any other error, the machine at `at` could not tell.
real::ClientResult<void> check_start(Position from, real::Client& client, const real::Address& at);

}  // namespace holdfast::tools
