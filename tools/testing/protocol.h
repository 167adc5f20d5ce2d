#pragma once

// For testing a protocol of one's own in holdfast's simulated world and model checker
// (docs/test/protocols.md).
//
//   int main(int argc, char** argv) {
//     return holdfast::testing::protocol_main(argc, argv, {.name = "mine", .make = ...});
//   }

#include "tools/testing/program/protocol_program.h"
#include "tools/testing/protocols/protocol.h"
