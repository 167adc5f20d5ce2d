#pragma once

// Error messages for failed system calls.

#include <string>

namespace holdfast::real {

// Returns the standard message for the errno value `code`.
std::string system_text(int code);

}  // namespace holdfast::real
