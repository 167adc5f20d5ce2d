#include "tools/testing/program/guard.h"

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/time.h>
#include <unistd.h>

#include "real/trace/stack_overflow.h"

#include "tools/holdfast-sim/base/record.h"
#include "tools/testing/program/stack.h"

namespace holdfast::tools {
namespace {

// Of processor time, which a busy machine and a debugger do not use up.
constexpr int kStepSecondsMax = 4;

struct Watch {
  bool is_on = false;
  GuardOptions options;
  volatile std::sig_atomic_t seconds_in_step = 0;
};

// Functions of the C library and signal handlers have no other way to it.
thread_local Watch watch;

void tell(std::string_view text) {
  watch.is_on = false;
  if (::write(STDERR_FILENO, text.data(), text.size()) >= 0) print_stack();
}

[[noreturn]] void refuse(std::string_view text) {
  tell(text);
  ::_exit(kExitCrash);
}

void on_second(int /*signal*/, siginfo_t* /*info*/, void* /*context*/) {
  if (!watch.is_on) return;
  watch.seconds_in_step = watch.seconds_in_step + 1;
  if (watch.seconds_in_step < kStepSecondsMax) return;
  if (watch.options.is_protocol) {
    refuse(
        "A step does not end: a process or a judge has run for seconds, and nothing else can "
        "happen until it\nreturns.  To wait, set an alarm and return.\n");
  }
  refuse(
      "A step does not end: a fiber or a check has run for seconds without waiting, and nothing "
      "else can happen\nuntil it waits.  Every loop needs a wait that really waits, such as "
      "Follower::next() or Scheduler::sleep_for().\n");
}

void on_fault(int signal, siginfo_t* info, void* context) {
  if (real::is_stack_overflow(*info, context)) {
    tell(real::kStackOverflowText);
  } else {
    tell(signal == SIGSEGV ? "The code under test has used a bad address.\n"
                           : "The process has aborted.\n");
  }
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

class Guard final : public testing::DeterminismGuard {
 public:
  explicit Guard(const GuardOptions& options) {
    prepare_stack();
    real::use_signal_stack();
    for (Handled& each : handled_) {
      struct sigaction action {};

      action.sa_sigaction = each.signal == SIGVTALRM ? on_second : on_fault;
      action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
      ::sigaction(each.signal, nullptr, &each.before);
      // A sanitizer says more about a fault.
      const bool is_taken = each.signal != SIGVTALRM && each.before.sa_handler != SIG_DFL;
      if (!is_taken) ::sigaction(each.signal, &action, nullptr);
    }
    const itimerval each_second{.it_interval = {1, 0}, .it_value = {1, 0}};
    ::setitimer(ITIMER_VIRTUAL, &each_second, &timer_before_);
    watch.seconds_in_step = 0;
    watch.options = options;
    watch.is_on = true;
  }

  ~Guard() override {
    watch.is_on = false;
    ::setitimer(ITIMER_VIRTUAL, &timer_before_, nullptr);
    for (const Handled& each : handled_)
      ::sigaction(each.signal, &each.before, nullptr);
  }

  void after_event() override { watch.seconds_in_step = 0; }

 private:
  struct Handled {
    int signal = 0;

    struct sigaction before {};
  };

  std::array<Handled, 3> handled_{{{SIGVTALRM}, {SIGSEGV}, {SIGABRT}}};
  itimerval timer_before_{};
};

// The definition that ours hides: a sanitizer's, or the library's.
void* hidden(const char* name) {
  std::array<char, 64> intercepted{};
  std::snprintf(intercepted.data(), intercepted.size(), "__interceptor_%s", name);
  void* const of_sanitizer =
      ::dlsym(RTLD_DEFAULT, "__asan_init") ? ::dlsym(RTLD_DEFAULT, intercepted.data()) : nullptr;
  return of_sanitizer != nullptr ? of_sanitizer : ::dlsym(RTLD_NEXT, name);
}

// An allocator looks at the clock to give memory back, which changes nothing in a run.
bool is_allocator(void* caller) {
  Dl_info info{};
  return ::dladdr(caller, &info) != 0 && std::strstr(info.dli_fname, "alloc.so") != nullptr;
}

void before_clock(void* caller) {
  if (!watch.is_on || watch.options.allows_clock || is_allocator(caller)) return;
  if (watch.options.is_protocol) {
    refuse(
        "The protocol reads the real clock, so this run could not be replayed.  Use "
        "ports().clock,\nor set Protocol::may_read_real_clock if nothing depends on the time.\n");
  }
  refuse(
      "The state machine reads the real clock, so this run could not be replayed.  Use "
      "host.scheduler().now(),\nor Simulation::allow_real_clock() if nothing depends on the "
      "time.\n");
}

void before_sleep() {
  if (!watch.is_on || watch.options.is_protocol) return;
  refuse(
      "The state machine sleeps in real time, which stops its member.  Use "
      "host.scheduler().sleep_for().\n");
}

void before_thread() {
  if (!watch.is_on) return;
  if (watch.options.is_protocol) {
    refuse(
        "The protocol starts a thread, whose order no seed decides.  Use ports().disk for work "
        "that blocks.\n");
  }
  refuse(
      "The state machine starts a thread, whose order no seed decides.  Use "
      "host.scheduler().spawn(),\nor host.files().run() for work that blocks.\n");
}

void before_chance() {
  if (!watch.is_on) return;
  if (watch.options.is_protocol) {
    refuse("The protocol draws a number that no seed decides.  Use ports().random.\n");
  }
  refuse(
      "The state machine draws a number that no seed decides.  Use "
      "host.node().ports().random, or Call::draw().\n");
}

void before_socket() {
  if (!watch.is_on || watch.options.is_protocol) return;
  refuse(
      "The state machine opens a socket, which the simulated world does not have.  Keep sockets "
      "outside\nthe class, and give it their requests as calls.\n");
}

void before_file(bool writes) {
  if (!watch.is_on || !writes || watch.options.is_protocol) return;
  refuse(
      "The state machine writes a real file, which no simulated crash can damage.  Use "
      "host.files().\n");
}

}  // namespace

std::unique_ptr<testing::DeterminismGuard> make_guard(const GuardOptions& options) {
  return std::make_unique<Guard>(options);
}

// Defines the function that the linker knows as `symbol`, under another name, since headers declare
// it in several ways.
#define HOLDFAST_GUARDED(name, symbol, before, Result, parameters, arguments)   \
  Result name parameters __asm__(symbol);                                       \
  Result name parameters {                                                      \
    before;                                                                     \
    static const auto next = reinterpret_cast<decltype(&name)>(hidden(symbol)); \
    return next arguments;                                                      \
  }
#define HOLDFAST_CALLER __builtin_return_address(0)

// clang-format off
HOLDFAST_GUARDED(guarded_clock_gettime, "clock_gettime", before_clock(HOLDFAST_CALLER), int,
                 (int clock, void* time), (clock, time))
HOLDFAST_GUARDED(guarded_gettimeofday, "gettimeofday", before_clock(HOLDFAST_CALLER), int,
                 (void* time, void* zone), (time, zone))
HOLDFAST_GUARDED(guarded_time, "time", before_clock(HOLDFAST_CALLER), long, (void* time), (time))
HOLDFAST_GUARDED(guarded_nanosleep, "nanosleep", before_sleep(), int,
                 (const void* time, void* left), (time, left))
HOLDFAST_GUARDED(guarded_usleep, "usleep", before_sleep(), int, (unsigned time), (time))
HOLDFAST_GUARDED(guarded_sleep, "sleep", before_sleep(), unsigned, (unsigned time), (time))
HOLDFAST_GUARDED(guarded_pthread_create, "pthread_create", before_thread(), int,
                 (void* thread, const void* how, void* (*body)(void*), void* argument),
                 (thread, how, body, argument))
HOLDFAST_GUARDED(guarded_rand, "rand", before_chance(), int, (), ())
HOLDFAST_GUARDED(guarded_getrandom, "getrandom", before_chance(), long,
                 (void* bytes, std::size_t size, unsigned flags), (bytes, size, flags))
HOLDFAST_GUARDED(guarded_random_device, "_ZNSt13random_device9_M_getvalEv", before_chance(),
                 unsigned, (void* device), (device))
HOLDFAST_GUARDED(guarded_socket, "socket", before_socket(), int,
                 (int domain, int type, int protocol), (domain, type, protocol))
HOLDFAST_GUARDED(guarded_fopen, "fopen", before_file(std::strpbrk(mode, "wa+") != nullptr), void*,
                 (const char* path, const char* mode), (path, mode))
HOLDFAST_GUARDED(guarded_fopen64, "fopen64", before_file(std::strpbrk(mode, "wa+") != nullptr),
                 void*, (const char* path, const char* mode), (path, mode))
// On Linux a variable argument that is an integer is passed like a fixed one.
HOLDFAST_GUARDED(guarded_open, "open", before_file((flags & O_ACCMODE) != O_RDONLY), int,
                 (const char* path, int flags, unsigned mode), (path, flags, mode))
HOLDFAST_GUARDED(guarded_open64, "open64", before_file((flags & O_ACCMODE) != O_RDONLY), int,
                 (const char* path, int flags, unsigned mode), (path, flags, mode))
// clang-format on

}  // namespace holdfast::tools
