#pragma once

// Reports a crash, an abort or a hang of the code that the model checker explores as a failure,
// together with the schedule (the list of events) that led to it.
//
// Writing the schedule requires running the code again, which a crashed process cannot do safely.
// So the guard forks a second process before the search begins, and that process only waits.  If
// the searching process dies, its signal handler sends the events so far to the waiting process,
// which writes the report.

#include <array>
#include <csignal>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "real/wire/descriptor.h"
#include "sim/explore/driver/exploration.h"

namespace holdfast::tools {

struct Death {
  // Describes the crash or hang in the format of a violation: "no_abort: ..." or "no_hang: ...".
  std::string violation;
  // Says which node ran last.  Empty if that is not known.
  std::string last_step;
  // The events that had completed before the crash or hang.
  std::vector<explore::FoundEvent> events;
};

// If the process dies or hangs while a guard exists, it prints `title` and the cause, the waiting
// process calls `report`, and the program exits with kExitCrash.  Only one guard may exist at a
// time.
class ExploreGuard {
 public:
  // The explored code counts as hanging if one call into it takes this many seconds of processor
  // time, or sleeps for as long.
  static constexpr int kHangSeconds = 10;

  ExploreGuard(std::string title, const std::function<void(const Death&)>& report);
  ~ExploreGuard();

  ExploreGuard(const ExploreGuard&) = delete;
  ExploreGuard& operator=(const ExploreGuard&) = delete;

  // Returns the object in which the search records what it is doing.  Pass it to the search as
  // SearchOptions::activity.
  explore::Activity& activity() { return activity_; }

 private:
  static constexpr std::array kSignals{
      SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGVTALRM, SIGALRM};

  static void on_signal(int signal, siginfo_t* info, void* context);
  void tell_reporter(const std::string& violation);

  std::string title_;
  explore::Activity activity_;
  std::array<struct sigaction, kSignals.size()> handlers_before_{};
  pid_t reporter_ = -1;
  real::Descriptor pipe_;
  bool is_dying_ = false;
  std::int64_t sleeps_ = 0;
};

// Runs `code` in a child process whose output is discarded.  Returns true if the code crashed or
// hung.
bool kills_a_process(const std::function<void()>& code);

}  // namespace holdfast::tools
