#pragma once

// The header to include for testing your own distributed protocol with holdfast's simulator and
// model checker.  See docs/test/protocols.md.
//
//   int main(int argc, char** argv) {
//     return holdfast::testing::protocol_main(argc, argv, {.name = "mine", .make = ...});
//   }

#include "scenarios/subjects/protocols/protocol.h"
#include "tools/testing/runner/protocol_program.h"
