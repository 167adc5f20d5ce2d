#pragma once

// The entry point of a program that tests a user's protocol (docs/test/protocols.md).

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing {

// The main function of a program that tests one protocol.  It has the commands of holdfast-sim,
// such as run, replay, shrink, explore and sweep, and returns the same exit codes.
int protocol_main(int argc, char** argv, const Protocol& protocol);

}  // namespace holdfast::testing
