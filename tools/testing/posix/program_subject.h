#pragma once

// Lets the simulator test a user's Program, which is code that makes ordinary system calls.  The
// Program is wrapped as a Protocol whose processes are RemoteProcess objects.

#include <set>
#include <string>
#include <vector>

#include "tools/testing/posix/program.h"

namespace holdfast::posix {

// Like testing::program_main().  `inputs` are the real files from which the programs were made; a
// plan file records their hashes.
int run_programs(int argc,
                 char** argv,
                 const std::vector<testing::Program>& programs,
                 const std::set<std::string>& inputs);

}  // namespace holdfast::posix
