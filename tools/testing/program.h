#pragma once

// The header to include for testing plain POSIX code, and the libraries that it links, on simulated
// machines.  Link holdfast::program.  See docs/test/libraries.md.
//
//   int main(int argc, char** argv) {
//     return holdfast::testing::program_main(argc, argv, {Program{.name = "mine", .main = ...}});
//   }

#include "tools/testing/posix/durability.h"
#include "tools/testing/posix/left_out.h"
#include "tools/testing/posix/program.h"
