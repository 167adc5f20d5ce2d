#pragma once

// Runs a user's Program in the process of one simulated machine.

#include <vector>

#include "tools/testing/posix/executables.h"

namespace holdfast::posix {

// The simulator at the other end of `socket` says which program and machine this is.
[[noreturn]] void run_machine_process(int socket,
                                      const std::vector<testing::Program>& programs,
                                      const Executables& executables);

}  // namespace holdfast::posix
