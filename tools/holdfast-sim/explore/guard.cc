#include "tools/holdfast-sim/explore/guard.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/program/child.h"
#include "real/trace/stack_overflow.h"

#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {
namespace {

// A signal handler takes no user argument, so it finds the ExploreGuard through this variable.
ExploreGuard* active_guard = nullptr;

// Raises SIGVTALRM at this interval of processor time; 0 stops the timer.
void set_processor_timer(int seconds) {
  const itimerval timer{.it_interval = {seconds, 0}, .it_value = {seconds, 0}};
  ::setitimer(ITIMER_VIRTUAL, &timer, nullptr);
}

// Raises SIGALRM at this interval of real time; 0 stops the timer.
void set_real_timer(int seconds) {
  const itimerval timer{.it_interval = {seconds, 0}, .it_value = {seconds, 0}};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

// Returns whether the process has slept since the last call, which left its count in `sleeps`.
// Code that is blocked in a system call sleeps again after each timer signal, while a process that
// merely gets no processor time does not.
bool has_slept_since(std::int64_t& sleeps) {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return std::exchange(sleeps, usage.ru_nvcsw) != usage.ru_nvcsw;
}

void abort_if_guarded() {
  if (active_guard != nullptr && active_guard->activity().is_in_code) std::abort();
}

// The searching process sends the details of its crash to a forked reporter through a pipe.  Both
// run the same program, so values are sent as their raw bytes.
struct PipeEnd {
  template <typename Value>
  bool pass(Value& value) {
    return pass_bytes(reinterpret_cast<char*>(&value), sizeof value);
  }

  bool pass(std::string& text) {
    std::size_t size = text.size();
    if (!pass(size)) return false;
    text.resize(size);
    return pass_bytes(text.data(), size);
  }

  bool pass(Death& death) {
    std::size_t count = death.events.size();
    if (!pass(death.violation) || !pass(death.last_step) || !pass(count)) return false;
    death.events.resize(count);
    for (explore::FoundEvent& found : death.events) {
      bool has_frame = found.frame.has_value();
      if (!pass(found.event) || !pass(found.to) || !pass(has_frame)) return false;
      if (has_frame && !pass(found.frame ? *found.frame : found.frame.emplace())) return false;
    }
    return true;
  }

  bool pass_bytes(char* bytes, std::size_t size) const {
    if (writes) return real::write_all(file, {bytes, size}) == 0;
    for (std::size_t at = 0; at < size;) {
      const ssize_t done = ::read(file, bytes + at, size - at);
      if (done == 0 || (done < 0 && errno != EINTR)) return false;
      if (done > 0) at += static_cast<std::size_t>(done);
    }
    return true;
  }

  int file = -1;
  bool writes = false;
};

}  // namespace

ExploreGuard::ExploreGuard(std::string title, const std::function<void(const Death&)>& report)
    : title_(std::move(title)) {
  HOLDFAST_REQUIRE(active_guard == nullptr);
  std::fflush(nullptr);
  // The child waits to report a crash of this process, with the events that led to it.  If the
  // child cannot be started, a crash is still reported, but without those events.
  if (auto ends = real::make_pipe()) {
    reporter_ = ::fork();
    pipe_ = std::move(reporter_ == 0 ? ends->read_end : ends->write_end);
  }
  if (reporter_ == 0) {
    if (Death death; PipeEnd{.file = pipe_.get()}.pass(death)) {
      set_processor_timer(3 * kHangSeconds);
      report(death);
      std::fflush(nullptr);
    }
    std::_Exit(0);
  }
  active_guard = this;
  real::use_signal_stack();
  struct sigaction action = {};
  action.sa_sigaction = on_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART;
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    ::sigaction(kSignals[i], nullptr, &handlers_before_[i]);
    // An existing handler stays in place, because a sanitizer's report of a fault says more.
    if (handlers_before_[i].sa_handler == SIG_DFL) ::sigaction(kSignals[i], &action, nullptr);
  }
  set_processor_timer(1);
  // The real-time timer detects blocked code by the process's sleeping.  It stays off under a
  // debugger, where the process also sleeps at each breakpoint.
  if (!is_debugged()) set_real_timer(1);
  std::atexit(abort_if_guarded);
}

ExploreGuard::~ExploreGuard() {
  set_real_timer(0);
  set_processor_timer(0);
  for (std::size_t i = 0; i < kSignals.size(); ++i)
    ::sigaction(kSignals[i], &handlers_before_[i], nullptr);
  active_guard = nullptr;
  pipe_.close();
  if (reporter_ > 0) (void)wait_for_child(reporter_);
}

// This signal handler allocates memory, which goes wrong if the heap is corrupt or locked.  A
// second fault or SIGALRM then enters the handler again, and that second call only exits.
void ExploreGuard::on_signal(int signal, siginfo_t* info, void* context) {
  ExploreGuard& guard = *active_guard;
  explore::Activity& activity = guard.activity_;
  const bool is_tick = signal == SIGVTALRM || (signal == SIGALRM && !guard.is_dying_);
  if (is_tick) {
    if (!activity.is_in_code || (signal == SIGALRM && !has_slept_since(guard.sleeps_))) return;
    activity.seconds_in_code = activity.seconds_in_code + 1;
    if (activity.seconds_in_code < kHangSeconds) return;
  }
  if (std::exchange(guard.is_dying_, true)) std::_Exit(kExitCrash);
  set_processor_timer(0);
  ::alarm(kHangSeconds);
  std::string violation = "no_abort: the code of a member does not return";
  if (signal == SIGVTALRM) {
    violation = fmt::format("no_hang: the code of a member has run for {} seconds without waiting",
                            kHangSeconds);
  } else if (is_tick) {
    violation = "no_hang: the code of a member blocks its thread, as on a mutex or a read";
  }
  const bool overflows = !is_tick && real::is_stack_overflow(*info, context);
  print_text("violation: {}\n  {}\n{}",
             guard.title_,
             violation,
             overflows ? real::kStackOverflowText : "");
  std::fflush(stdout);
  guard.tell_reporter(violation);
  print_text("the same command repeats the failure, also in a debugger\n");
  std::fflush(stdout);
  std::_Exit(kExitCrash);
}

void ExploreGuard::tell_reporter(const std::string& violation) {
  if (reporter_ < 0 || !activity_.events) return;
  Death death{.violation = violation,
              .last_step = activity_.last_step ? activity_.last_step() : "",
              .events = activity_.events()};
  ::alarm(0);
  std::signal(SIGPIPE, SIG_IGN);
  if (PipeEnd{.file = pipe_.get(), .writes = true}.pass(death)) (void)wait_for_child(reporter_);
}

bool kills_a_process(const std::function<void()>& code) {
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child != 0) return child > 0 && wait_for_child(child).value_or(0) != 0;
  const int nowhere = ::open("/dev/null", O_WRONLY);
  ::dup2(nowhere, STDOUT_FILENO);
  ::dup2(nowhere, STDERR_FILENO);
  const rlimit no_core_file{};
  ::setrlimit(RLIMIT_CORE, &no_core_file);
  set_processor_timer(ExploreGuard::kHangSeconds / 4);
  ::alarm(ExploreGuard::kHangSeconds);
  std::atexit([] { std::_Exit(kExitCrash); });
  code();
  std::_Exit(0);
}

}  // namespace holdfast::tools
