#pragma once

// Lets the simulator test a user's Program, which is code that makes ordinary system calls.  The
// Program is wrapped as a Protocol whose processes are RemoteProcess objects.

#include <vector>

#include "tools/testing/posix/executables.h"
#include "tools/testing/posix/left_out.h"

namespace holdfast::posix {

// Like testing::program_main().
int run_programs(int argc,
                 char** argv,
                 const std::vector<testing::Program>& programs,
                 const Executables& executables);

}  // namespace holdfast::posix
