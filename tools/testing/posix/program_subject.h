#pragma once

// Lets the simulator test a user's Program, which is code that makes ordinary system calls.  The
// Program is wrapped as a Protocol whose processes are RemoteProcess objects.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tools/testing/posix/left_out.h"
#include "tools/testing/posix/program.h"

namespace holdfast::posix {

// What each node must do when the faults have ended: answer a call, keep its server up, or nothing.
enum class AfterFaults : std::uint8_t { kServe, kRun, kNothing };

// What a test of `holdfast-sim exec` has beside its Program.
struct Executables {
  // The real files from which the test was made.  A plan file records their hashes.
  std::set<std::string> inputs;
  AfterFaults after_faults = AfterFaults::kNothing;
  // The kinds of calls that can ask a given node (testing::user::Servers).
  std::vector<std::string> calls_at_node = {};
};

// Like testing::program_main().
int run_programs(int argc,
                 char** argv,
                 const std::vector<testing::Program>& programs,
                 const Executables& executables);

}  // namespace holdfast::posix
