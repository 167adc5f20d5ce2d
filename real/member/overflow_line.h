#pragma once

// Writes a log line when the process crashes from a stack overflow.

#include "real/config/text_journal.h"

namespace holdfast::real {

// From now on, a stack overflow on the calling thread, in its fibers or on a storage thread writes
// the event `stack_overflow` to standard error.  The line bypasses the normal logger (Journal),
// which a signal handler cannot call.  Every SIGSEGV is then passed on to the process's previous
// handler, or ends the process.  Calls after the first are cheap; the handler is never removed.
void log_stack_overflows(const LogOptions& options);

}  // namespace holdfast::real
