#pragma once

// Starts the processes of simulated machines.  Each is a copy of the test program as it was when
// the launcher was made, so nothing that earlier runs did is in it.

#include <functional>

#include <sched.h>
#include <sys/types.h>

namespace holdfast::posix {

class Launcher {
 public:
  // `body` runs in each new process, and gets that process's end of a socket.
  explicit Launcher(const std::function<void(int socket)>& body);
  ~Launcher();

  Launcher(const Launcher&) = delete;
  Launcher& operator=(const Launcher&) = delete;

  // Starts a process, and returns the other end of its socket.  Forked workers may call this too.
  int launch();

 private:
  // `first_` is the first forked copy of the program.  It forks one more copy for each worker
  // process, and that copy forks the worker's machines, so that workers do not wait for each other.
  pid_t first_ = 0;
  int to_first_ = -1;
  pid_t worker_ = 0;
  int to_own_ = -1;
};

// Keeps the calling process on one processor while this object exists.  The simulator and its
// machines take turns, and waking a process on another processor would take a third of a run's
// time.
class OneProcessor {
 public:
  explicit OneProcessor(int processor);
  ~OneProcessor();

  OneProcessor(const OneProcessor&) = delete;
  OneProcessor& operator=(const OneProcessor&) = delete;

 private:
  cpu_set_t before_{};
};

}  // namespace holdfast::posix
