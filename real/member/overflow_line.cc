#include "real/member/overflow_line.h"

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <mutex>
#include <string>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/trace/stack_overflow.h"

namespace holdfast::real {
namespace {

// A signal handler can reach only statics.  The log lines are formatted in advance, except for
// their time, because the overflow may have happened inside malloc.
std::string text_rest;
std::string json_rest;
std::atomic<bool> writes_json = false;
struct sigaction handler_before = {};

void write_line() {
  namespace chrono = std::chrono;
  const auto now = chrono::floor<chrono::milliseconds>(chrono::system_clock::now());
  const auto midnight = chrono::floor<chrono::days>(now);
  const chrono::year_month_day date(midnight);
  const chrono::hh_mm_ss time(now - midnight);
  const bool json = writes_json;
  std::array<char, 512> line{};
  const char* const end = fmt::format_to_n(line.data(),
                                           line.size(),
                                           "{}{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z{}\n",
                                           json ? R"({"time":")" : "time=",
                                           static_cast<int>(date.year()),
                                           static_cast<unsigned>(date.month()),
                                           static_cast<unsigned>(date.day()),
                                           time.hours().count(),
                                           time.minutes().count(),
                                           time.seconds().count(),
                                           time.subseconds().count(),
                                           json ? json_rest : text_rest)
                              .out;
  // The wait is limited, because a full pipe on stderr must not keep the process alive.
  pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&output, 1, 1000) != 1) return;
  maybe(::write(STDERR_FILENO, line.data(), static_cast<std::size_t>(end - line.data())) < 0);
}

void on_fault(int number, siginfo_t* info, void* context) {
  if (is_stack_overflow(*info, context)) write_line();
  const struct sigaction& before = handler_before;
  const bool is_function = before.sa_handler != SIG_DFL && before.sa_handler != SIG_IGN;
  if (!is_function || (before.sa_flags & static_cast<int>(SA_RESETHAND)) != 0) {
    ::sigaction(number, &before, nullptr);
    // A real fault recurs when this handler returns, but a signal from kill() must be raised again.
    if (info->si_code <= 0) ::raise(number);
  } else if ((before.sa_flags & SA_SIGINFO) != 0) {
    before.sa_sigaction(number, info, context);
  } else {
    before.sa_handler(number);
  }
}

void install_handler() {
  const Journal::Fields fields{
      {"why", "code needed more stack than its fiber or thread has; a program's fibers have 8 MiB"},
      {"next",
       "look for deep recursion, such as std::regex on long input, or a large local array; a core "
       "dump or a debugger shows the function"}};
  text_rest = " " + TextJournal::line(Level::kError, "stack_overflow", fields);
  json_rest = "\"," + TextJournal::json_line("", Level::kError, "stack_overflow", fields).substr(1);
  struct sigaction action = {};
  action.sa_sigaction = on_fault;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  HOLDFAST_CHECK(::sigaction(SIGSEGV, &action, &handler_before) == 0);
}

}  // namespace

void log_stack_overflows(const LogOptions& options) {
  use_signal_stack();
  writes_json = options.json;
  static std::once_flag installed;
  std::call_once(installed, install_handler);
}

}  // namespace holdfast::real
