#pragma once

// What a program says when it cannot start a thread.

#include <system_error>

#include "protocol/link/journal.h"

#include "real/config/exit_code.h"

namespace holdfast::real {

// Call this in the catch block for `error`.  If the error means that a limit kept std::thread from
// starting a thread, this logs `cannot_start_thread` and returns the exit code.  Any other error is
// thrown again.
ExitCode say_no_thread(const std::system_error& error, Journal& journal);

// The same for a program that has no journal; it writes to standard error.
ExitCode say_no_thread(const std::system_error& error);

}  // namespace holdfast::real
