#pragma once

// Turns a test of servers into a Program.  Its nodes and calls run on the simulated machines, where
// they fill the disk and start the executables.

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

// `test` must outlive both results.
testing::Program program_of(const ServerTest& test);
posix::Executables executables_of(const ServerTest& test);

}  // namespace holdfast::exec
