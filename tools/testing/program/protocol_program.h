#pragma once

#include "tools/testing/protocols/protocol.h"

namespace holdfast::testing {

// A whole program for one protocol, with the commands `run`, `explore` and `replay`; `--help` tells
// of them.  Returns the exit code, as holdfast-sim would.
int protocol_main(int argc, char** argv, const Protocol& protocol);

}  // namespace holdfast::testing
