#pragma once

// Prints a stack trace, to show where a user's code did something that the simulation forbids.

#include <array>

namespace holdfast::tools {

// The return addresses of the innermost frames.
struct Stack {
  std::array<void*, 32> frames{};
  int count = 0;
};

// May be called from a signal handler, except for the first time, which loads code.
Stack this_stack();

// Prints the frames to standard error, with file and line if addr2line and debug information are
// available.  Does not allocate.
void print_stack(const Stack& stack);

}  // namespace holdfast::tools
