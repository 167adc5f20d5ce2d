#pragma once

#include "real/config/text_journal.h"

namespace holdfast::real {

// From now on, a stack overflow on the calling thread, in its fibers or on a storage thread writes
// the event `stack_overflow` to the standard error.  It does not go to a Journal, which a signal
// handler cannot call.  Every SIGSEGV then goes on to the handler that the process had before, or
// ends the process.  Calls after the first are cheap; the handler is never removed.
void log_stack_overflows(const LogOptions& options);

}  // namespace holdfast::real
