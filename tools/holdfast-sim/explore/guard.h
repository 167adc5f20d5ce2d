#pragma once

// Turns a crash, an abort or a hang of the explored code into a reported failure with a schedule.
//
// A process that has crashed cannot safely run the code again, which is needed to name the events
// of a schedule.  So the guard forks a second process before the search, which only waits.  If the
// search dies, its signal handler sends the events so far to that process, which writes the report.

#include <array>
#include <csignal>
#include <functional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "sim/explore/driver/exploration.h"

namespace holdfast::tools {

struct Death {
  // What has happened, in the form of a violation: "no_abort: ..." or "no_hang: ...".
  std::string violation;
  // Which node ran last, or empty.
  std::string last_step;
  // The events that had completed.
  std::vector<explore::FoundEvent> events;
};

// While a guard exists, a process that dies or hangs prints `title` and the cause, has `report`
// called in the waiting process, and exits with kExitCrash.  There is one guard at a time.
class ExploreGuard {
 public:
  // The code hangs if one call of it takes this much processor time.
  static constexpr int kHangSeconds = 10;

  ExploreGuard(std::string title, const std::function<void(const Death&)>& report);
  ~ExploreGuard();

  ExploreGuard(const ExploreGuard&) = delete;
  ExploreGuard& operator=(const ExploreGuard&) = delete;

  // To be passed to the search.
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
  int pipe_ = -1;
  bool is_dying_ = false;
};

// Calls `code` in a child process without output, and says whether it crashed or hung there.
bool kills_a_process(const std::function<void()>& code);

}  // namespace holdfast::tools
