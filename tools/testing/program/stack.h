#pragma once

// Prints a stack trace, to show where a user's code did something that the simulation forbids.

namespace holdfast::tools {

// Prints the innermost stack frames to standard error, with file and line if addr2line and debug
// information are available.  May be called from a signal handler once prepare_stack() has been
// called.
void print_stack();

// Loads the code for unwinding the stack in advance, so that a signal handler need not load it.
void prepare_stack();

}  // namespace holdfast::tools
