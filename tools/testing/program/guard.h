#pragma once

// Ends a run in which a user's code leaves the simulated world, and says what it did and where: a
// step that does not end, a thread, the real clock, chance, a socket, a real file.
//
// The program has its own definitions of these functions of the C library.  Outside a run, and on
// other threads, they only pass the call on.

#include <memory>

#include "tools/testing/machines/guest_run.h"

namespace holdfast::tools {

struct GuardOptions {
  // The user's code may read the real clock.
  bool allows_clock = false;
  // The user's code is a protocol.  It may sleep and use real files and sockets, and the messages
  // name the functions that a protocol has.
  bool is_protocol = false;
};

std::unique_ptr<testing::DeterminismGuard> make_guard(const GuardOptions& options);

}  // namespace holdfast::tools
