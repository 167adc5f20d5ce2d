#pragma once

// Ends a run in which a user's code leaves the simulated world, and says what it did and where: a
// step that does not end, a thread, the real clock, chance, a socket, a real file.
//
// The program has its own definitions of these functions of the C library.  Outside a run, and on
// other threads, they only pass the call on.

#include <memory>

#include "tools/testing/machines/guest_run.h"

namespace holdfast::tools {

std::unique_ptr<testing::DeterminismGuard> make_guard(const testing::Definition& definition);

}  // namespace holdfast::tools
