#pragma once

// Helpers that turn off parts of the test of a Program.  The test's verdict names what was turned
// off.

#include <vector>

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing {

// For Program::without: all faults by which a file operation fails, or a disk fills up.
std::vector<sim::FaultKind> disk_errors();

// For Program::checks, if the test shall find only crashes and hangs.
Check no_check();

}  // namespace holdfast::testing
