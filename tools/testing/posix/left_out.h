#pragma once

// What the test of a Program can turn off by name.  Its verdict then says so.

#include <vector>

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing {

// For Program::without: all faults by which a file operation fails, or a disk fills up.
std::vector<sim::FaultKind> disk_errors();

// For Program::checks, if the test shall find only crashes and hangs.
Check no_check();

}  // namespace holdfast::testing
