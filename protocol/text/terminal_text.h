#pragma once

// Makes text from users, files and other machines safe to print, so that it cannot move the cursor
// or send commands to the terminal.

#include <string>
#include <string_view>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_text {

// Returns `text` as a single line.  Control characters (C0, DEL and C1) and bytes that are not
// UTF-8 become \n, \r, \t or \xNN.  Everything else is kept, including backslashes, so a second
// pass changes nothing.
std::string terminal_text(std::string_view text);

// Returns true if terminal_text() would change nothing.
bool is_printable(std::string_view text);

// Like terminal_text(), but keeps newlines and tabs.
std::string terminal_lines(std::string_view text);

}  // namespace holdfast::protocol_text
