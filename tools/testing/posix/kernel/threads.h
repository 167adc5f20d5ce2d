#pragma once

// The threads and clocks of a simulated machine.  The threads are those of the C library, with its
// own locks and thread-local storage, but they run as fibers, and the seed decides their order.
//
// Computing takes no time, so a thread would always reach its next wait before another input
// arrives.  To let threads overlap, the seed delays them at system calls and lock operations.

#include <csignal>
#include <cstdint>
#include <ctime>
#include <functional>
#include <list>
#include <set>
#include <span>
#include <vector>

#include <boost/context/detail/fcontext.hpp>
#include <fmt/format.h>

#include "protocol/env/time.h"

#include "tools/testing/posix/kernel/process.h"
#include "tools/testing/posix/kernel/simulator.h"
#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// These return Duration::max() for null, and for a time that no run reaches.
Duration duration_of(const timespec* time);
Duration duration_of(const timeval* time);

// Returns false if Linux refuses this time with EINVAL.  Null is valid.
bool is_valid(const timespec* time);

// A negative time gives zero.
timespec timespec_of(Duration time);

class Threads {
 public:
  // A wait throws these.  The first means that a signal is pending, and the second that the thread
  // must end.
  struct Interrupted {
    // False if SA_RESTART does not apply, as at a socket with a timeout.
    bool may_restart = true;
  };

  struct Ended {};

  // The place of a futex's word: an address space or a piece of shared memory, and an offset in it.
  using Futex = std::pair<const void*, std::int64_t>;

  struct Thread {
    SignalSet all_pending() const { return pending.set() | process->pending.set(); }

    bool has_signal() const { return (all_pending() & ~blocked) != 0; }

    int id = 0;
    std::uint64_t key = 0;
    std::shared_ptr<Process> process = {};
    SignalSet blocked = 0;
    // The thread starts with these registers and this address of its thread-local storage.
    mcontext_t registers{};
    std::uintptr_t storage = 0;
    int* id_to_clear = nullptr;

    PendingSignals pending = {};
    // Set while a call such as ppoll() has replaced `blocked`.
    std::optional<SignalSet> blocked_after_call = {};
    stack_t handler_stack{.ss_flags = SS_DISABLE};

    std::span<char> trap_stack = {};
    boost::context::detail::fcontext_t context = nullptr;
    const std::function<bool()>* is_ready = nullptr;
    Instant deadline = {};
    bool is_interruptible = false;
    std::optional<Futex> futex = {};
    // Since the thread's last wait, `points` counts the chances to delay it, and `yields` counts
    // how often it has let other threads run.
    std::int64_t points = 0;
    int yields = 0;
    // How often the thread was found spinning (spin_watch.h) since its last system call or lock.
    int spins = 0;
    bool must_end = false;
    bool has_ended = false;
  };

  Threads(Simulator& simulator, Duration timeout);

  // Answers the calls about threads, futexes, clocks and sleeping.
  long answer(const SystemCall& call);

  // This returns the place of the running process's word if that lies in a shared mapping.
  std::function<std::optional<Futex>(const int* word)> shared_futex;

  Instant now() const { return now_; }

  // Returns the monotonic time.  No two readings are equal.
  Instant read_clock() { return now_ = now_ + Duration::nanoseconds(50); }

  std::int64_t wall_ns() const { return (now_ + offset_of(CLOCK_REALTIME)).ns(); }

  // Returns the monotonic time for a span or, with TIMER_ABSTIME, for a time of the clock.
  Instant deadline_of(clockid_t clock, int flags, const timespec* time) const;

  // Makes waiting threads check their conditions at this time.
  void wake_at(Instant at) { alarms_.insert(at); }

  // --- Threads and processes.

  Thread& current() const { return *current_; }

  Process& process() const { return *current_->process; }

  std::list<Thread>& all() { return threads_; }

  // A process stays in this list until its parent has learned of its end.
  std::list<std::shared_ptr<Process>>& processes() { return processes_; }

  // Threads and processes take their ids from one sequence.
  int new_id() { return ++created_; }

  bool has_room() const;
  std::ptrdiff_t count_of(const Process& process) const;

  // The new thread runs once the present one waits.  Requires: has_room().
  Thread& start(std::shared_ptr<Process> process, int id, const mcontext_t& registers);

  // Makes all threads of the process end, unless it has a status already.  Throws Ended if the
  // running thread is among them.
  void end_process(Process& process, int status);

  // Returns when the running thread is the only one of its process.
  void end_other_threads();

  // Clears the running thread's `id_to_clear`, and so wakes the threads that wait to join it.
  void clear_id();

  // Leaves the running thread for good.
  [[noreturn]] void end();

  // --- For the kernel's loop.

  void begin_step(Instant now);

  // Moves the clock forward within a step.
  void skip_to(Instant then) { now_ = then; }

  // Runs threads until all wait, and returns the earliest of their deadlines.
  Instant run();

  // Sends the stack of each thread, except for those that wait for `idle`.
  void send_stacks(const std::function<bool()>& idle);

  // --- For the running thread.

  // Waits until `is_ready` holds, and returns false if the deadline came first.  `is_ready` is
  // called in any host (hosts.h), so it must not touch the memory of the user's code.
  bool wait(const std::function<bool()>& is_ready, Instant deadline = Instant::never());

  // Like wait(), but no signal ends this wait.
  bool wait_uninterrupted(const std::function<bool()>& is_ready,
                          Instant deadline = Instant::never());

  // Like wait_uninterrupted(), but does not reset Thread::points.  The thread is still in the
  // middle of one piece of work, so its chance of being delayed should not rise again.
  void wait_for_disk(const std::function<bool()>& is_ready);

  // Delays the thread at random.  Unless `when` is null, a delay is noted in the timeline.  `cost`
  // is 1 for a lock operation, and more for slower operations.
  void preempt(const char* when, const void* caller, int cost);

  // Counts the cost of an operation.  Returns true if the step's costs have made the thread sleep.
  bool charge(int cost);

  // Returns the thread's next random number.
  std::uint64_t draw();

  // Makes the thread's random numbers, and those of its later children, depend on `key` and not on
  // its past.  Removing one call from a run then changes less of the others.
  void rekey(std::uint64_t key);

  void sleep_for(Duration time) { suspend(nullptr, now_ + time); }

  // Replaces the blocked signals until the system call returns, unless `signals` is null.
  void block_during_call(const SignalSet* signals);

  // Makes a system call fail with an error that some real Linux systems would give too, and counts
  // the refusal for the summary.  Returns `-error`.
  long decline(const SystemCall& call, int error);
  long decline(const std::string& name, int error);

  // Adds a line to the timeline.
  template <typename... Values>
  void note(fmt::format_string<Values...> format, Values&&... values) {
    if (simulator_.settings().is_traced != 0)
      add_note(fmt::vformat(format, fmt::make_format_args(values...)));
  }

 private:
  long answer_about_time(const SystemCall& call);
  long clone(const SystemCall& call);
  long futex(const SystemCall& call);
  Futex futex_at(const int* word, int flags) const;
  long wake(const Futex& futex, int most);
  long sleep(clockid_t clock, int flags, const timespec* time, timespec* left);
  long get_time(clockid_t clock, timespec* time);
  Duration offset_of(clockid_t clock) const;
  void yield(Duration least);
  void suspend(const std::function<bool()>* is_ready, Instant deadline);
  bool can_run(Thread& thread);
  void resume(Thread& thread);
  void add_note(const std::string& text, const void* place = nullptr);

  Simulator& simulator_;
  const Duration timeout_;
  const std::int64_t delay_ppm_;
  Instant now_;
  // The value of the processor-time clocks.  Computing takes no simulated time, so a small amount
  // is added for each system call and lock operation instead.
  Duration processor_time_;
  std::list<std::shared_ptr<Process>> processes_;
  std::list<Thread> threads_;
  std::vector<std::span<char>> free_trap_stacks_;
  std::set<Instant> alarms_;
  // The calls that were refused in this boot, so that the timeline shows each of them only once.
  std::set<std::string> declined_;
  // This pseudo-thread is `current_` while the modelled kernel's own loop runs.
  Thread kernel_;
  Thread* current_ = &kernel_;
  int created_ = 0;
  std::uint64_t step_ = 0;
  std::int64_t cost_of_step_ = 0;
  bool is_inspecting_ = false;
};

}  // namespace holdfast::posix
