#pragma once

// Detects when a user's code does something that the simulation cannot control: it blocks, runs
// without ever waiting, ends the process, starts a thread, reads the real clock, draws random
// numbers, uses a socket or a real file, or makes any other system call that reaches outside the
// process.  The guard then ends the process, and reports what the code did and where.  A service
// must not even read a file, the environment or another fact of its machine.
//
// The run has a thread of its own.  The calling thread watches that thread's progress, and decides
// on its system calls (system_calls.h).  Clocks, the environment and some random numbers need no
// system call, so the test program replaces the C library's functions for them.  Outside a run, and
// on other threads, the replacements only forward to the C library.

#include <functional>
#include <memory>
#include <string>

#include "scenarios/subjects/machines/state_machine_run.h"

namespace holdfast::tools {

struct GuardOptions {
  // If true, the user's code may read the real clock.
  bool allows_clock = false;
  // True if the user's code is a distributed protocol (tools/testing/protocol.h) and not a state
  // machine on holdfast's log.  The guard's error messages then refer to the API for protocols.
  bool is_protocol = false;
  // True for a plain class (docs/test/services.md), which gets other advice.
  bool is_service = false;
  // If true, a service may read files, the environment and other facts of its machine.
  bool allows_environment = false;
  // Printing a stack trace is slow, so this is false for the trial runs that shrink a failure.
  bool prints_stack = true;
  // Optional.  Returns the last text that a dying process prints.  It gets the place of the crash,
  // and is called on the watching thread while the run's thread is stopped.
  std::function<std::string(const std::string& place)> crash_text = {};
};

std::unique_ptr<testing::DeterminismGuard> make_guard(const GuardOptions& options);

}  // namespace holdfast::tools
