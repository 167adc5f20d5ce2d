#include "tools/testing/runner/guard.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <exception>
#include <new>
#include <string_view>
#include <typeinfo>
#include <utility>

#include <cxxabi.h>
#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/fiber/fiber.h"

#include "real/trace/stack_overflow.h"

#include "scenarios/subjects/services/running_code.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/testing/runner/allocation_hook.h"
#include "tools/testing/runner/stack.h"
#include "tools/testing/runner/system_calls.h"

// NOLINTNEXTLINE(readability-identifier-naming): the sanitizer's name
extern "C" __attribute__((weak)) int __asan_report_present();

namespace holdfast::tools {
namespace {

using testing::RunningCode;

// One event handler of the user's code may use this much processor time before it counts as an
// endless loop.  A busy machine or a pause in a debugger does not use up processor time.
constexpr std::int64_t kStepSecondsMax = 4;
// The watching thread looks at the run's thread every kLookMs, and calls it blocked if it sleeps at
// several looks in a row.  A wait for a lock gets fewer looks, because no other thread can release
// the lock, while input may really be on its way.
constexpr int kLookMs = 50;
constexpr int kLooksAtLock = 4;
constexpr int kLooksAtOther = 40;
// After signalling the run's thread to stop, the watching thread polls it at most this many times.
// A thread that has not stopped by then has blocked the signal, or gets no processor time.
constexpr int kLooksForStack = 200;

// This signal stops the run's thread, which then records its stack.
constexpr int kStopSignal = SIGSYS;
constexpr std::array kHandledSignals{
    kStopSignal, SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGTRAP};

// Returns the error message for a service that attempts the nondeterministic action `escape`.  The
// messages for state machines recommend methods of Host, which a service does not have.
const char* objection_to_service(Escape escape) {
  if (escape == Escape::kClock) {
    return "The service or a client reads the real clock, which differs between machines.  Use "
           "Command::time_ms,\nor Simulation::allow_real_clock() if nothing depends on the time.\n";
  }
  if (escape == Escape::kRandom) {
    return "The service or a client draws a random number, which differs between machines.  Let "
           "the client\nput the number into its command, with Session::draw().\n";
  }
  return "The service or a client sleeps, ends the process, or uses a thread, a process, a socket "
         "or a file.\nA service may only compute; a client waits with Session::sleep_for().\n";
}

// Returns the error message for user code that attempts `escape`, a nondeterministic action such as
// reading the real clock.  Returns null if `options` allow it.
const char* objection_to(Escape escape, const GuardOptions& options) {
  const auto either = [&](const char* to_machine, const char* to_protocol) {
    return options.is_protocol ? to_protocol : to_machine;
  };
  if (escape == Escape::kClock && options.allows_clock) return nullptr;
  if (escape == Escape::kLook) return nullptr;
  if (options.is_service && escape != Escape::kOther) return objection_to_service(escape);
  switch (escape) {
    case Escape::kClock:
      return either(
          "The state machine reads the real clock, so this run could not be replayed.  Use "
          "host.scheduler().now(),\nor Simulation::allow_real_clock() if nothing depends on the "
          "time.\n",
          "The protocol reads the real clock, so this run could not be replayed.  Use "
          "ports().clock,\nor set Protocol::may_read_real_clock if nothing depends on the time.\n");
    case Escape::kRandom:
      return either(
          "The state machine draws a number that no seed decides.  Use "
          "host.node().ports().random, or Call::draw().\n",
          "The protocol draws a number that no seed decides.  Use ports().random.\n");
    case Escape::kSleep:
      return either(
          "The state machine sleeps in real time, or polls, which stops its member.  Use "
          "host.scheduler().sleep_for().\n",
          "The protocol sleeps in real time, or polls.  Use set_timer().\n");
    case Escape::kThread:
      return either(
          "The state machine starts a thread, whose order no seed decides.  Use "
          "host.scheduler().spawn(),\nor host.files().run() for work that blocks.\n",
          "The protocol starts a thread, whose order no seed decides.  Use ports().disk for work "
          "that blocks.\n");
    case Escape::kProcess:
      return either(
          "The state machine starts a process, which the simulated world does not have.  Start it "
          "outside\nthe class.\n",
          "The protocol starts a process.  Start it before protocol_main().\n");
    case Escape::kSocket:
      return either(
          "The state machine opens a socket, which the simulated world does not have.  Keep "
          "sockets outside\nthe class, and give it their requests as calls.\n",
          "The protocol opens a real socket.  Use send(), or test the code as a Program.\n");
    case Escape::kFile:
      return either(
          "The state machine writes or removes a real file, which no simulated crash can damage.  "
          "Use host.files().\n",
          "The protocol changes a real file.  Use save(), or test the code as a Program.\n");
    case Escape::kLook:
    case Escape::kOther:
      return "The code under test would reach the real machine.  Make this call outside the run.\n";
    case Escape::kSignal:
    case Escape::kExit:
      return either(
          "The state machine ends the process or sends a signal.  To stop its member, use "
          "host.stop().\n",
          "The protocol ends the process or sends a signal.  To report a bug, throw an "
          "exception.\n");
  }
  HOLDFAST_UNREACHABLE("kind of escape");
}

const char* objection_to_loop(const GuardOptions& options) {
  if (options.is_service)
    return "A call of the service, a client or a condition has run for seconds.  End its loop.\n";
  if (options.is_protocol) {
    return "A step does not end: a process or a judge has run for seconds, and nothing else can "
           "happen until it\nreturns.  To wait, set an alarm and return.\n";
  }
  return "A step does not end: a fiber or a check has run for seconds without waiting, and nothing "
         "else can happen\nuntil it waits.  Every loop needs a wait that really waits, such as "
         "Follower::next() or Scheduler::sleep_for().\n";
}

const char* objection_to_wait(Wait wait, const GuardOptions& options) {
  if (options.is_service) {
    return "The service or a client waits for a lock or for input.  Neither needs a lock, because "
           "only one of\nthem runs at a time.\n";
  }
  if (options.is_protocol) {
    return "A step is blocked: it waits for a lock or for input, and nothing else can happen until "
           "it returns.\nTo wait, set an alarm and return.\n";
  }
  if (wait == Wait::kLock) {
    return "A step is blocked: it waits for a mutex, a condition variable or a future.  All fibers "
           "share one thread,\nso no other fiber can release it.  Hold no mutex across a wait, and "
           "wait with holdfast::Event.\n";
  }
  return "A step is blocked: it waits in a system call, which stops its member.  Keep input "
         "outside "
         "the class,\nand give it to the class as calls.\n";
}

std::string_view text_of_fault(const siginfo_t& info, const void* context) {
  if (real::is_stack_overflow(info, context)) return real::kStackOverflowText;
  if (info.si_signo == SIGSEGV || info.si_signo == SIGBUS)
    return "The code under test has used a bad address.\n";
  if (info.si_signo == SIGFPE) return "The code under test has divided by zero.\n";
  return "The process has aborted.\n";
}

// Returns true while AddressSanitizer reports an error.  To do so it starts a process, waits for it
// and exits, and the guard must not blame the user's code for any of that.
bool is_sanitizer_reporting() {
  return __asan_report_present != nullptr && __asan_report_present() != 0;
}

void say(std::string_view text) {
  if (::write(STDERR_FILENO, text.data(), text.size()) < 0) return;
}

class Guard;

// This is set only on the thread of a run.  The replaced functions of the C library and the signal
// handlers have no other way to find the guard.
thread_local Guard* guard_here = nullptr;

class Guard final : public testing::DeterminismGuard {
 public:
  explicit Guard(const GuardOptions& options) : options_(options) {}

  void watch(const std::function<void()>& run) override;

  void after_event() override { steps_.store(++steps_here_, std::memory_order_relaxed); }

  void before_check(std::size_t keys) override {
    seconds_max_ = kStepSecondsMax * static_cast<std::int64_t>(keys + 1);
    after_event();
  }

  void set_last_call(std::string call) override { last_call_ = std::move(call); }

  // A service's report() is allowed to read the real clock, because it is not given the time, and
  // no answer to a client depends on it.
  bool forbids_clock() const {
    return !options_.allows_clock && running_->kind != RunningCode::Kind::kReport;
  }

  // Runs on the run's thread, and does not return if the running code must not call `function`,
  // which reads a fact of the machine.  `argument` may be null.
  void refuse_look(std::string_view function, const char* argument) {
    if (const char* const text = objection_to_look(function, argument)) stop(text, 0);
  }

  // Runs on the run's thread, and does not return if `escape` is forbidden.
  void refuse(Escape escape) {
    if (const char* const text = objection_to(escape, options_)) stop(text, 0);
  }

  // Runs on the run's thread.  An exception leaves its fiber before it turns out to be uncaught, so
  // its stack has to be recorded when it is thrown.
  void on_throw(const std::type_info* type) {
    if (*type == typeid(Cancelled)) return;
    thrown_type_ = type;
    thrown_at_ = this_stack();
  }

  // To report an error, UBSan reads its options and the program's files, and may exit.  It does not
  // say when it has finished, so the guard allows all that until the step ends.
  void on_ubsan_report() { step_of_ubsan_ = steps_.load(); }

 private:
  enum class State : std::uint8_t { kRunning, kStopped, kEnded };

  // The watching thread keeps this record of the event handler that the simulation is running, to
  // notice when that handler loops or blocks.
  struct Step {
    std::uint64_t number = 0;
    std::int64_t began_ns = 0;
    int looks_asleep = 0;
  };

  static void* thread_main(void* guard);
  static void on_signal(int signal, siginfo_t* info, void* context);
  [[noreturn]] static void on_terminate();
  [[noreturn]] void stop(std::string_view text, int signal);
  void enter(State state);

  bool is_ubsan_reporting() const { return step_of_ubsan_ == steps_; }

  void start_thread();
  void supervise();
  const char* objection_to_look(std::string_view function, const char* argument);
  const char* objection_to_call(const HeldCall& call);
  void answer_call();
  void say_last_call() const;
  void look(Step& step, Wait wait);
  void object(const char* text);
  [[noreturn]] void report(std::string_view text) const;

  const GuardOptions options_;
  const std::function<void()>* run_ = nullptr;
  pthread_t thread_{};
  // This eventfd wakes the watching thread.
  int wake_ = -1;
  std::terminate_handler terminate_before_ = nullptr;

  // The run's thread writes the following fields.
  std::atomic<State> state_ = State::kRunning;
  std::atomic<pid_t> thread_id_ = 0;
  std::atomic<int> listener_ = -1;
  std::atomic<std::uint64_t> steps_ = 0;
  std::atomic<std::int64_t> seconds_max_ = kStepSecondsMax;
  std::uint64_t steps_here_ = 0;
  // The watching thread reads this only while the run's thread waits for it.
  const RunningCode* running_ = nullptr;
  const std::type_info* thrown_type_ = nullptr;
  Stack thrown_at_;
  bool is_uncaught_ = false;
  // These fields say why and where the run's thread was stopped, and are valid in State::kStopped.
  // After the report, the process raises `signal_`, or exits if that is 0.
  std::string_view stop_text_;
  std::string last_call_;
  Stack stopped_at_;
  int signal_ = 0;

  // The watching thread writes these fields before it sends kStopSignal.
  std::atomic<const char*> objection_ = nullptr;
  std::string_view refused_call_;
  // Either thread writes this, just before the run stops.
  std::array<char, 600> look_text_{};
  // Either thread writes the number of the last step in which UBSan has reported an error.
  std::atomic<std::uint64_t> step_of_ubsan_ = UINT64_MAX;
  // True if free() has just opened a file, so that the next Escape::kLook is its read of that file.
  bool free_reads_next_ = false;
};

// --- the run's thread

void* Guard::thread_main(void* guard) {
  Guard& self = *static_cast<Guard*>(guard);
  real::use_signal_stack();
  self.thread_id_ = ::gettid();
  self.running_ = &testing::running_code;
  self.listener_ = hold_system_calls(self.options_.is_service ? Looks::kHeld : Looks::kFree);
  static bool has_warned = false;
  if (self.listener_ < 0 && !std::exchange(has_warned, true)) {
    std::fprintf(stderr,
                 "seccomp: %s.  Threads, sleeps, sockets and real files are not noticed; use Linux "
                 "5.5 or later,\noutside of an emulator or a sandbox.\n",
                 std::strerror(errno));
  }
  self.enter(State::kRunning);
  guard_here = &self;
  (*self.run_)();
  guard_here = nullptr;
  self.enter(State::kEnded);
  return nullptr;
}

void Guard::enter(State state) {
  state_ = state;
  ::eventfd_write(wake_, 1);
}

// Records why and where the run's thread stops, and suspends it forever.  The watching thread then
// prints the report and exits, because this thread is forbidden to start addr2line or to exit.
void Guard::stop(std::string_view text, int signal) {
  guard_here = nullptr;
  stop_text_ = is_uncaught_ ? "Nothing catches the exception that is thrown here.\n" : text;
  stopped_at_ = is_uncaught_ ? thrown_at_ : this_stack();
  signal_ = signal;
  enter(State::kStopped);
  while (true)
    ::pause();
}

// AddressSanitizer would look up the thread's stack before the call of stop(), with a system call
// that a service must not make.
[[gnu::no_sanitize_address]] void Guard::on_signal(int signal, siginfo_t* info, void* context) {
  if (Guard* const guard = guard_here) {
    if (const char* const text = guard->objection_) guard->stop(text, 0);
    guard->stop(text_of_fault(*info, context), signal);
  }
  // This thread has no guard.  A stop signal is ignored, because the run's thread has stopped or
  // ended just before it came.  Any other signal gets its default action.
  if (signal == kStopSignal) return;
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

void Guard::on_terminate() {
  if (Guard* const guard = guard_here) {
    const std::type_info* const type = abi::__cxa_current_exception_type();
    guard->is_uncaught_ = type != nullptr && type == guard->thrown_type_;
    if (guard->terminate_before_ != nullptr) guard->terminate_before_();
  }
  std::abort();
}

// Returns the error message for a call of `function`, which reads a file or another fact of the
// real machine.  Returns null if the running code is allowed to do that.
const char* Guard::objection_to_look(std::string_view function, const char* argument) {
  if (options_.allows_environment || running_->kind != RunningCode::Kind::kDeterministic)
    return nullptr;
  if (is_ubsan_reporting()) return nullptr;
  std::array<char, 200> quoted{};
  if (argument != nullptr) std::snprintf(quoted.data(), quoted.size(), "\"%.190s\"", argument);
  std::ranges::replace_if(
      quoted, [](char c) { return c != '\0' && (c < ' ' || c > '~'); }, '?');
  std::snprintf(look_text_.data(),
                look_text_.size(),
                "The service calls %.*s(%s), whose result may differ between machines.\nSend that "
                "value in a command.  If no answer depends on it, read it in main(), or use\n"
                "Simulation::allow_environment().\n",
                static_cast<int>(function.size()),
                function.data(),
                quoted.data());
  return look_text_.data();
}

// --- the watching thread

void Guard::watch(const std::function<void()>& run) {
  // The first stack trace loads the unwinder, which a signal handler could not do.
  this_stack();
  // The time zone is loaded now.  Otherwise the user's first gmtime() would load it and be refused
  // for reading a file, although the result of gmtime() does not depend on the zone.
  ::tzset();
  std::array<struct sigaction, kHandledSignals.size()> before{};

  struct sigaction action {};

  action.sa_sigaction = on_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
  for (std::size_t i = 0; i < before.size(); ++i) {
    ::sigaction(kHandledSignals[i], nullptr, &before[i]);
    // A sanitizer's handler stays in place, because it says more about a fault.
    if (before[i].sa_handler == SIG_DFL || kHandledSignals[i] == kStopSignal)
      ::sigaction(kHandledSignals[i], &action, nullptr);
  }
  terminate_before_ = std::set_terminate(on_terminate);
  run_ = &run;
  wake_ = ::eventfd(0, EFD_CLOEXEC);
  HOLDFAST_CHECK(wake_ >= 0, errno);
  start_thread();
  supervise();
  // The watching thread no longer answers held system calls.  Closing the listener makes them fail,
  // so that the run's thread can end.
  if (listener_ >= 0) ::close(listener_);
  ::pthread_join(thread_, nullptr);
  ::close(wake_);
  std::set_terminate(terminate_before_);
  for (std::size_t i = 0; i < before.size(); ++i)
    ::sigaction(kHandledSignals[i], &before[i], nullptr);
}

// The user's checks and protocols run on this thread's own stack, not on a fiber.  So the thread
// gets the same stack size and guard pages as a fiber.
void Guard::start_thread() {
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  ::pthread_attr_setstacksize(&attributes, 8 << 20);
  ::pthread_attr_setguardsize(&attributes, 1 << 20);
  const int error = ::pthread_create(&thread_, &attributes, thread_main, this);
  HOLDFAST_CHECK(error == 0, error);
  ::pthread_attr_destroy(&attributes);
}

void Guard::supervise() {
  Step step;
  int looks_for_stack = 0;
  while (state_ == State::kRunning && looks_for_stack < kLooksForStack) {
    std::array<pollfd, 2> sources{{{wake_, POLLIN, 0}, {listener_, POLLIN, 0}}};
    const bool is_quiet = ::poll(sources.data(), sources.size(), kLookMs) == 0;
    eventfd_t wakes = 0;
    if (sources[0].revents != 0) ::eventfd_read(wake_, &wakes);
    if ((sources[1].revents & POLLIN) != 0) answer_call();
    if ((sources[1].revents & POLLHUP) != 0 && state_ == State::kRunning)
      report("The code under test has ended its thread.  Return from the function instead.\n");
    if (objection_ != nullptr) {
      ++looks_for_stack;
    } else if (state_ == State::kRunning && !is_sanitizer_reporting()) {
      look(step, is_quiet ? wait_of(thread_id_) : Wait::kNone);
    }
  }
  if (state_ == State::kStopped) report(stop_text_);
  if (const char* const text = objection_) report(text);
}

const char* Guard::objection_to_call(const HeldCall& call) {
  if (!call.escape || (call.escape == Escape::kClock && !forbids_clock())) return nullptr;
  if (call.escape != Escape::kLook) return objection_to(*call.escape, options_);
  // Two things that the C library does are allowed.  Its fstat() of an open file passes an empty
  // path.  Its free() sometimes opens the file named below, and reads it with the next call.
  const std::string_view path = call.path == nullptr ? "none" : call.path;
  const bool is_of_free = path == "/proc/sys/vm/overcommit_memory";
  if (std::exchange(free_reads_next_, is_of_free) || is_of_free || path.empty()) return nullptr;
  // An earlier objection is kept, because objection_to_look() would overwrite its text.
  if (const char* const first = objection_) return first;
  return objection_to_look(system_call_name(call.number), call.path);
}

void Guard::answer_call() {
  const auto call = receive_call(listener_, thread_id_);
  if (!call) return;
  // Before its first report, UBSan starts up without calling __ubsan_on_report().
  if (call->is_of_ubsan) on_ubsan_report();
  const char* const text = objection_to_call(*call);
  // Reading the clock is allowed under AddressSanitizer, whose allocator makes this system call.
  const bool is_of_sanitizer =
      call->number == SYS_clock_gettime && __asan_report_present != nullptr;
  if (text == nullptr || is_of_sanitizer || is_sanitizer_reporting() || is_ubsan_reporting())
    return allow_call(listener_, *call);
  if (objection_ == nullptr && call->escape != Escape::kLook)
    refused_call_ = system_call_name(call->number);
  object(text);
  // The system call is made to fail, not left blocked.  The C library blocks signals while it
  // starts a thread, so the signal that stops the caller may arrive only after the call returns.
  deny_call(listener_, *call);
}

void Guard::look(Step& step, Wait wait) {
  clockid_t clock{};
  timespec used{};
  if (::pthread_getcpuclockid(thread_, &clock) != 0 || ::clock_gettime(clock, &used) != 0) return;
  const std::int64_t used_ns = used.tv_sec * 1'000'000'000 + used.tv_nsec;
  if (const std::uint64_t number = steps_; number != step.number) step = {number, used_ns};
  step.looks_asleep = wait == Wait::kNone ? 0 : step.looks_asleep + 1;
  if (step.looks_asleep >= (wait == Wait::kLock ? kLooksAtLock : kLooksAtOther))
    object(objection_to_wait(wait, options_));
  if (used_ns - step.began_ns >= seconds_max_ * 1'000'000'000) object(objection_to_loop(options_));
}

void Guard::object(const char* text) {
  if (objection_ != nullptr) return;
  objection_ = text;
  ::pthread_kill(thread_, kStopSignal);
}

// Prints the last call of the service.  The test checks one call by running several functions of
// the service's class, so this also names the running function if that is a different one.
void Guard::say_last_call() const {
  const std::string_view function = running_->name;
  if (!last_call_.starts_with(function) || (function.empty() && !last_call_.empty())) {
    say("This has happened ");
    say(function.empty() ? "outside the service's class" : "in ");
    say(function);
    say(".\n");
  }
  if (last_call_.empty()) return;
  say("The last call of the service was ");
  say(last_call_);
  say(".\n");
}

void Guard::report(std::string_view text) const {
  say(text);
  if (!refused_call_.empty())
    for (const std::string_view part : {{"The system call "}, refused_call_, {" was refused.\n"}})
      say(part);
  if (state_ != State::kStopped) ::_exit(kExitCrash);
  say_last_call();
  if (options_.prints_stack) say(stack_text(stopped_at_));
  // crash_text() allocates memory.  It is skipped if the thread was stopped in fork() (the system
  // call clone), which holds all locks of the allocator.
  if (options_.crash_text && refused_call_ != "clone") {
    // The alarm kills the process if crash_text() deadlocks.  That function allocates memory, and
    // the stopped thread may hold a lock of the allocator.
    ::alarm(10);
    // A loop or a recursion is stopped at another address each time, so its report names no
    // address.
    const bool has_place = signal_ != 0 && text != real::kStackOverflowText;
    say(options_.crash_text(has_place ? place_of_signal(stopped_at_) : "guard"));
  }
  if (signal_ != 0) {
    ::signal(signal_, SIG_DFL);
    ::raise(signal_);
  }
  ::_exit(kExitCrash);
}

// --- functions of the C and C++ libraries

// Returns the definition of `name` that this file hides: a sanitizer's, or else the library's.
void* hidden(const char* name) {
  std::array<char, 64> intercepted{};
  std::snprintf(intercepted.data(), intercepted.size(), "__interceptor_%s", name);
  void* const of_sanitizer =
      ::dlsym(RTLD_DEFAULT, "__asan_init") ? ::dlsym(RTLD_DEFAULT, intercepted.data()) : nullptr;
  return of_sanitizer != nullptr ? of_sanitizer : ::dlsym(RTLD_NEXT, name);
}

// Returns true if `caller` is in an allocator library such as jemalloc.  An allocator may read the
// real clock, because it only uses the time to release memory, which does not affect a run.
bool is_allocator(void* caller) {
  Dl_info info{};
  return ::dladdr(caller, &info) != 0 && std::strstr(info.dli_fname, "alloc.so") != nullptr;
}

void before_clock(void* caller) {
  if (guard_here != nullptr && guard_here->forbids_clock() && !is_allocator(caller))
    guard_here->refuse(Escape::kClock);
}

void before(Escape escape) {
  if (guard_here != nullptr) guard_here->refuse(escape);
}

void before_look(std::string_view function, const char* argument = nullptr) {
  if (guard_here != nullptr) guard_here->refuse_look(function, argument);
}

// The empty name selects the locale from environment variables, so it counts as reading them.
void before_locale(std::string_view function, const char* name) {
  if (name != nullptr && *name == '\0') before_look(function, name);
}

// This does not forward to the C library, because allocators call getenv() before dlsym() works.
char* find_variable(std::string_view name) {
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry) {
    if (std::strncmp(*entry, name.data(), name.size()) == 0 && (*entry)[name.size()] == '=')
      return *entry + name.size() + 1;
  }
  return nullptr;
}

void before_throw(const std::type_info* type) {
  if (guard_here != nullptr) guard_here->on_throw(type);
}

}  // namespace

std::unique_ptr<testing::DeterminismGuard> make_guard(const GuardOptions& options) {
  return std::make_unique<Guard>(options);
}

// Defines the function that the linker knows as `symbol`, under another name, since headers declare
// it in several ways.  The definition is weak, so that it gives way to a static library's.
#define HOLDFAST_GUARDED(name, symbol, before, Result, parameters, arguments)   \
  [[gnu::weak]] Result name parameters __asm__(symbol);                         \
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
HOLDFAST_GUARDED(guarded_timespec_get, "timespec_get", before_clock(HOLDFAST_CALLER), int,
                 (void* time, int base), (time, base))
HOLDFAST_GUARDED(guarded_clock, "clock", before_clock(HOLDFAST_CALLER), long, (), ())
HOLDFAST_GUARDED(guarded_rand, "rand", before(Escape::kRandom), int, (), ())
HOLDFAST_GUARDED(guarded_random, "random", before(Escape::kRandom), long, (), ())
HOLDFAST_GUARDED(guarded_drand48, "drand48", before(Escape::kRandom), double, (), ())
HOLDFAST_GUARDED(guarded_lrand48, "lrand48", before(Escape::kRandom), long, (), ())
HOLDFAST_GUARDED(guarded_mrand48, "mrand48", before(Escape::kRandom), long, (), ())
HOLDFAST_GUARDED(guarded_random_device, "_ZNSt13random_device9_M_getvalEv", before(Escape::kRandom),
                 unsigned, (void* device), (device))
HOLDFAST_GUARDED(guarded_tzset, "tzset", before_look("tzset"), void, (), ())
HOLDFAST_GUARDED(guarded_localtime, "localtime", before_look("localtime"), void*,
                 (void* time), (time))
HOLDFAST_GUARDED(guarded_localtime_r, "localtime_r", before_look("localtime_r"), void*,
                 (void* time, void* out), (time, out))
HOLDFAST_GUARDED(guarded_mktime, "mktime", before_look("mktime"), long, (void* time), (time))
HOLDFAST_GUARDED(guarded_timelocal, "timelocal", before_look("timelocal"), long,
                 (void* time), (time))
HOLDFAST_GUARDED(guarded_ctime, "ctime", before_look("ctime"), char*, (void* time), (time))
HOLDFAST_GUARDED(guarded_ctime_r, "ctime_r", before_look("ctime_r"), char*,
                 (void* time, char* out), (time, out))
HOLDFAST_GUARDED(guarded_setlocale, "setlocale", before_locale("setlocale", name), char*,
                 (int category, const char* name), (category, name))
HOLDFAST_GUARDED(guarded_newlocale, "newlocale", before_locale("newlocale", name), void*,
                 (int mask, const char* name, void* base), (mask, name, base))
// exit() is caught here and not at its system call, because it destroys static objects first.
HOLDFAST_GUARDED(guarded_exit, "exit", before(Escape::kExit), void, (int code), (code))
HOLDFAST_GUARDED(guarded_throw, "__cxa_throw", before_throw(type), void,
                 (void* object, const std::type_info* type, void (*destroy)(void*)),
                 (object, type, destroy))
// clang-format on

// Allocators can call the following functions while they start up, before dlsym() works.  So these
// replacements do without dlsym().
[[gnu::weak]] char* guarded_getenv(const char* name) __asm__("getenv");
[[gnu::weak]] char* guarded_secure_getenv(const char* name) __asm__("secure_getenv");
[[gnu::weak]] int guarded_getpid() __asm__("getpid");
[[gnu::weak]] int guarded_gettid() __asm__("gettid");

char* guarded_getenv(const char* name) {
  before_look("getenv", name);
  return find_variable(name);
}

char* guarded_secure_getenv(const char* name) {
  before_look("secure_getenv", name);
  return ::getauxval(AT_SECURE) == 0 ? find_variable(name) : nullptr;
}

int guarded_getpid() {
  before_look("getpid");
  return static_cast<int>(::syscall(SYS_getpid));
}

int guarded_gettid() {
  before_look("gettid");
  return static_cast<int>(::syscall(SYS_gettid));
}

// UndefinedBehaviorSanitizer calls this before it prints an error.
[[gnu::weak]] void on_ubsan_report() __asm__("__ubsan_on_report");

void on_ubsan_report() {
  if (guard_here != nullptr) guard_here->on_ubsan_report();
}

// This replaces operator new.  It fills the memory that a service allocates with a byte that the
// test chooses, so that two instances of the service differ if they read uninitialised memory.  It
// also throws std::bad_alloc when the test asks for that.  With a static C++ library there is no
// other operator new to forward to, so malloc() is used.
[[gnu::weak]] void* guarded_new(std::size_t bytes) __asm__("_Znwm");

void* guarded_new(std::size_t bytes) {
  constexpr std::size_t kFilledBytesMax = 64 << 10;
  if (void* const taken = allocation_hook != nullptr ? allocation_hook(bytes) : nullptr)
    return taken;
  static const auto next = reinterpret_cast<decltype(&guarded_new)>(hidden("_Znwm"));
  const bool is_of_class = testing::running_code.kind != RunningCode::Kind::kOfTest;
  if (is_of_class && testing::allocations_left != 0 && --testing::allocations_left == 0)
    throw std::bad_alloc();
  void* const memory = next != nullptr ? next(bytes) : std::malloc(std::max<std::size_t>(bytes, 1));
  if (memory == nullptr) throw std::bad_alloc();
  if (is_of_class)
    std::memset(memory, testing::running_code.fill, std::min(bytes, kFilledBytesMax));
  return memory;
}

}  // namespace holdfast::tools
