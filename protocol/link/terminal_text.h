#pragma once

// Text from users, files and other machines, made safe to print: it cannot move the cursor or
// give the terminal commands.

#include <string>
#include <string_view>

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_link {

// One line.  Control characters (C0, DEL and C1) and bytes that are not UTF-8 become \n, \r, \t or
// \xNN.  Everything else stays, backslashes too, so a second pass changes nothing.
std::string terminal_text(std::string_view text);

// The same, but newlines and tabs stay.
std::string terminal_lines(std::string_view text);

}  // namespace holdfast::protocol_link
