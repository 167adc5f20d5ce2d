#pragma once

// Detects when a user's code does something that the simulation cannot control: it blocks, runs
// without ever waiting, ends the process, starts a thread, reads the real clock, draws random
// numbers, or uses a socket or a real file.  The guard then ends the process, and reports what the
// code did and where.
//
// The run has a thread of its own.  The calling thread watches that thread's progress, and decides
// on its system calls (system_calls.h).  Clocks and some random numbers need no system call, so the
// test program replaces the C library's functions for them.  Outside a run, and on other threads,
// the replacements only forward to the C library.

#include <memory>

#include "tools/testing/machines/state_machine_run.h"

namespace holdfast::tools {

struct GuardOptions {
  // If true, the user's code may read the real clock.
  bool allows_clock = false;
  // True if the user's code is a distributed protocol (tools/testing/protocol.h) and not a state
  // machine on holdfast's log.  The guard then lets the code sleep and use real files, sockets and
  // processes, and the guard's error messages refer to the API for protocols.
  bool is_protocol = false;
  // True for a plain class (docs/test/services.md), which gets other advice.
  bool is_service = false;
};

std::unique_ptr<testing::DeterminismGuard> make_guard(const GuardOptions& options);

}  // namespace holdfast::tools
