#pragma once

// Where a user's code stands when it has done something wrong.

namespace holdfast::tools {

// Prints the innermost callers to the standard error, with file and line if addr2line and the debug
// information are there.  After prepare_stack(), a signal handler may call it.
void print_stack();

// Loads what unwinding needs.
void prepare_stack();

}  // namespace holdfast::tools
