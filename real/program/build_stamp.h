#pragma once

// The values that the build writes into a program.  Their source is compiled again after most edits
// and after each commit, so it includes nothing that is slow to compile.

#include <cstdint>

namespace holdfast::tools {

// Returns the version, such as "0.5.0".
const char* version();

// Returns the commit that was built, such as "0123abcd".  Returns "0123abcd-modified" if the
// sources differed from that commit, and "unknown" if they were not a git checkout.
const char* commit();

// Returns the source hash, a hash of the source code that determines how simulated runs go
// (tools/source_hash/main.cc).  Two programs with the same source hash produce identical runs from
// the same seed.  A program that links a user's own code with the simulator passes program_digest()
// (build.h) as `code_digest`, so that the hash also changes with the user's code.
std::uint64_t source_hash(std::uint64_t code_digest = 0);

}  // namespace holdfast::tools
