#pragma once

// The threads and clocks of a simulated machine.  The threads are those of the C library, with its
// own locks and thread-local storage, but they run as fibers, and the seed decides their order.
//
// Computing takes no time, so a thread would always reach its next wait before another input
// arrives.  To let threads overlap, the seed delays them at system calls and lock operations.

#include <cstdint>
#include <ctime>
#include <functional>
#include <list>
#include <set>

#include <boost/context/detail/fcontext.hpp>
#include <fmt/format.h>

#include "protocol/env/time.h"

#include "tools/testing/posix/kernel/simulator.h"
#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// These return Duration::max() for null, and for a time that no run reaches.
Duration duration_of(const timespec* time);
Duration duration_of(const timeval* time);

// A negative time gives zero.
timespec timespec_of(Duration time);

class Threads {
 public:
  static constexpr int kProcessId = 1;

  Threads(Simulator& simulator, Duration timeout);

  // Answers the calls about threads, futexes, clocks and sleeping.
  long answer(const SystemCall& call);

  Instant now() const { return now_; }

  // Returns the monotonic time.  No two readings are equal.
  Instant read_clock() { return now_ = now_ + Duration::nanoseconds(50); }

  // Returns the monotonic time for a span or, with TIMER_ABSTIME, for a time of the clock.
  Instant deadline_of(clockid_t clock, int flags, const timespec* time) const;

  // Makes waiting threads check their conditions at this time.
  void wake_at(Instant at) { alarms_.insert(at); }

  // --- For the kernel's loop.

  void begin_step(Instant now);

  // Runs threads until all wait, and returns the earliest of their deadlines.
  Instant run();

  // Sends the stack of each thread, except for those that wait for `idle`.
  void send_stacks(const std::function<bool()>& idle);

  // --- For the running thread.

  // Waits until `is_ready` holds, and returns false if the deadline came first.
  bool wait(const std::function<bool()>& is_ready, Instant deadline = Instant::never());

  // Like wait(), but the thread's work goes on afterwards, so delays do not become likelier.
  void wait_for_disk(const std::function<bool()>& is_ready);

  // May delay the thread, with a note unless `when` is null.  `cost` is 1 for a lock operation, and
  // more for slower things.
  void preempt(const char* when, const void* caller, int cost);

  // Returns the thread's next random number.
  std::uint64_t draw();

  // Makes the thread's random numbers, and those of its later children, depend on `key` and not on
  // its past.  Removing one call from a run then changes less of the others.
  void rekey(std::uint64_t key);

  std::uint64_t& blocked_signals() { return current_->blocked_signals; }

  // Adds a line to the timeline.
  template <typename... Values>
  void note(fmt::format_string<Values...> format, Values&&... values) {
    if (simulator_.settings().is_traced != 0)
      add_note(fmt::vformat(format, fmt::make_format_args(values...)));
  }

 private:
  struct Thread {
    int id = 0;
    std::uint64_t key = 0;
    std::uint64_t blocked_signals = 0;
    // From the call of clone().
    mcontext_t registers{};
    char* stack = nullptr;
    std::uintptr_t storage = 0;
    int* id_to_clear = nullptr;

    boost::context::detail::fcontext_t context = nullptr;
    const std::function<bool()>* is_ready = nullptr;
    Instant deadline = {};
    const int* futex = nullptr;
    // Since its last wait: the points at which it could be delayed, and how often it gave way.
    std::int64_t points = 0;
    int yields = 0;
    bool has_ended = false;
  };

  long answer_about_time(const SystemCall& call);
  long clone(const SystemCall& call);
  long futex(const SystemCall& call);
  long wake(const int* futex, int most);
  long sleep(clockid_t clock, int flags, const timespec* time);
  long get_time(clockid_t clock, timespec* time);
  Duration offset_of(clockid_t clock) const;
  void yield(Duration least);
  void suspend(const std::function<bool()>* is_ready, Instant deadline);
  void resume(Thread& thread);
  void add_note(const std::string& text, const void* place = nullptr);

  Simulator& simulator_;
  const Duration timeout_;
  const std::int64_t delay_ppm_;
  Instant now_;
  std::list<Thread> threads_;
  std::set<Instant> alarms_;
  // This stands for the kernel's loop.
  Thread kernel_;
  Thread* current_ = &kernel_;
  int created_ = 0;
  std::uint64_t step_ = 0;
  std::int64_t cost_of_step_ = 0;
  bool is_inspecting_ = false;
};

}  // namespace holdfast::posix
