#pragma once

// The names of the constants that select what a system call does.

#include <string>

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// Returns a text such as "setsockopt(SO_ZEROCOPY)" or "socket(AF_UNIX)".  A constant without a
// known name is a number, and most calls have only their name.  A clone() that forks is "fork".
std::string name_of(const SystemCall& call);

}  // namespace holdfast::posix
