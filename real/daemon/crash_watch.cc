#include "real/daemon/crash_watch.h"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <utility>

#include <signal.h>
#include <string.h>
#include <time.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

constexpr std::array kFatalSignals{SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
// The event loop polls at this interval for a crash of the watched thread.  The signal handler
// cannot post to the loop, because that calls malloc, inside which the crash may have happened.
constexpr Duration kCrashPoll = Duration::milliseconds(100);
constexpr Duration kTimeForReplies = Duration::milliseconds(300);
// The crashed thread waits in its signal handler while the event loop sends its last replies.  The
// wait is limited, because the loop may need a lock that the crashed thread holds.
constexpr int kCrashWaitMaxMs = 5000;

// Takes the place of a signal if the thread calls exit().
constexpr int kExit = -1;

// These variables are global, because a signal handler cannot reach any other state.
std::array<struct sigaction, kFatalSignals.size()> earlier_handlers{};
pthread_t watched_thread;
std::atomic<int> fatal_signal{0};
std::atomic<bool> may_end{false};
std::atomic<bool> is_watching{false};

void restore_earlier_handlers() {
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i)
    ::sigaction(kFatalSignals[i], &earlier_handlers[i], nullptr);
}

void await_loop(int number) {
  if (!is_watching || ::pthread_equal(::pthread_self(), watched_thread) == 0) return;
  fatal_signal = number;
  const timespec millisecond{.tv_nsec = 1'000'000};
  for (int waited = 0; !may_end && waited < kCrashWaitMaxMs; ++waited)
    ::nanosleep(&millisecond, nullptr);
}

void delay_crash(int number, siginfo_t* info, void*) {
  await_loop(number);
  restore_earlier_handlers();
  // A real fault recurs when this handler returns, but a signal from kill() must be raised again.
  if (info->si_code <= 0) ::raise(number);
}

}  // namespace

CrashWatch::CrashWatch(protocol_link::Loop& loop,
                       pthread_t thread,
                       std::function<void(const std::string&)> tell)
    : loop_(loop),
      tell_(std::move(tell)),
      timer_(loop, [this] { look(); }) {
  watched_thread = thread;
  is_watching = true;
  [[maybe_unused]] static const int kRegistered = std::atexit([] { await_loop(kExit); });
  struct sigaction action = {};
  action.sa_sigaction = delay_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i)
    HOLDFAST_CHECK(::sigaction(kFatalSignals[i], &action, &earlier_handlers[i]) == 0);
  timer_.set(loop_.now() + kCrashPoll);
}

CrashWatch::~CrashWatch() {
  is_watching = false;
  restore_earlier_handlers();
}

void CrashWatch::look() {
  if (fatal_signal == 0) return timer_.set(loop_.now() + kCrashPoll);
  if (std::exchange(has_told_, true)) {
    may_end = true;
    return;
  }
  tell_(fatal_signal == kExit ? "exit" : ::sigabbrev_np(fatal_signal));
  timer_.set(loop_.now() + kTimeForReplies);
}

}  // namespace holdfast::real
