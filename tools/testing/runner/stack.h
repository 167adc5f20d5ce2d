#pragma once

// Prints a stack trace, to show where a user's code did something that the simulation forbids.

#include <array>
#include <string>
#include <string_view>

namespace holdfast::tools {

// The return addresses of the innermost frames.
struct Stack {
  std::array<void*, 48> frames{};
  int count = 0;
};

// May be called from a signal handler, except for the first time, which loads code.
Stack this_stack();

// Returns one line for each of the innermost frames of the user's code and its libraries, with file
// and line if addr2line and debug information are available.  Does not allocate; the text is valid
// until the next call.  `name_of` may turn the symbol of a library's function into its name.
std::string_view stack_text(const Stack& stack, std::string (*name_of)(const char*) = nullptr);

// Returns the C++ name that a symbol stands for, or else the symbol.
std::string demangled(const char* symbol);

// Returns the file and offset of an address, such as "libraft.so.2+0x1a2b" or "program+0x3c4d".
std::string place_of(const void* address);

// For the stack of a signal handler: the place of the interrupted code, outside the C and C++
// libraries.
std::string place_of_signal(const Stack& stack);

// Finds each address such as "program+0x3c4d" in `text`, and replaces it by its source file and
// line, if these are known.
std::string with_source_lines(std::string text);

}  // namespace holdfast::tools
