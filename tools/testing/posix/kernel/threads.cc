#include "tools/testing/posix/kernel/threads.h"

#include <algorithm>
#include <cerrno>
#include <vector>

#include <linux/futex.h>
#include <linux/rseq.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "sim/plan/keyed_random.h"

#include "tools/testing/posix/kernel/traps.h"
#include "tools/testing/runner/stack.h"

namespace holdfast::posix {
namespace {

namespace fiber = boost::context::detail;

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::size_t kThreadsMax = 2000;
// Each system call and lock operation has a cost.  Once the costs within one simulator event exceed
// this sum, the running thread must sleep, so that polling cannot stop the simulated clock.
constexpr std::int64_t kCostPerStep = 10'000;
// Each machine draws one of these probabilities that a thread is delayed at a system call or a
// lock.
constexpr std::array<std::int64_t, 4> kDelayPpm{0, 20'000, 100'000, 400'000};

}  // namespace

Duration duration_of(const timespec* time) {
  if (time == nullptr || time->tv_sec > 4'000'000'000) return Duration::max();
  return time->tv_sec < 0 ? Duration()
                          : Duration::nanoseconds(time->tv_sec * kSecondNs + time->tv_nsec);
}

Duration duration_of(const timeval* time) {
  if (time == nullptr) return Duration::max();
  const timespec exact{time->tv_sec, time->tv_usec * 1000};
  return duration_of(&exact);
}

timespec timespec_of(Duration time) {
  const std::int64_t ns = std::max(time, Duration()).ns();
  return {ns / kSecondNs, ns % kSecondNs};
}

Threads::Threads(Simulator& simulator, Duration timeout)
    : simulator_(simulator),
      timeout_(timeout),
      delay_ppm_(kDelayPpm[sim::below(simulator.settings().machine_key, kDelayPpm.size())]),
      kernel_{.key = simulator.settings().machine_key} {}

long Threads::answer(const SystemCall& call) {
  switch (call.number) {
    case SYS_clone:
      return clone(call);
    case SYS_futex:
      return futex(call);
    case SYS_gettid:
      return current_->id;
    case SYS_rseq: {
      rseq* const area = call.arguments[0];
      return area->cpu_id = 0;
    }
    case SYS_set_robust_list:
      return 0;
    case SYS_sched_yield:
      yield(Duration::microseconds(1));
      return 0;
    case SYS_exit:
      *current_->id_to_clear = 0;
      wake(current_->id_to_clear, INT_MAX);
      current_->has_ended = true;
      suspend(nullptr, Instant::never());
      HOLDFAST_UNREACHABLE("a thread runs after its end");
    default:
      return answer_about_time(call);
  }
}

long Threads::answer_about_time(const SystemCall& call) {
  const auto& a = call.arguments;
  timespec time{};
  switch (call.number) {
    case SYS_clock_gettime:
      return get_time(a[0], a[1]);
    case SYS_clock_getres:
      if (timespec* const resolution = a[1]) *resolution = {0, 1};
      return 0;
    case SYS_gettimeofday:
      get_time(CLOCK_REALTIME, &time);
      if (timeval* const result = a[0]) *result = {time.tv_sec, time.tv_nsec / 1000};
      if (struct timezone* const zone = a[1]) *zone = {};
      return 0;
    case SYS_time:
      get_time(CLOCK_REALTIME, &time);
      if (time_t* const result = a[0]) *result = time.tv_sec;
      return time.tv_sec;
    case SYS_nanosleep:
      return sleep(CLOCK_MONOTONIC, 0, a[0]);
    case SYS_clock_nanosleep:
      return sleep(a[0], a[1], a[2]);
    case SYS_pause:
      return sleep(CLOCK_MONOTONIC, 0, nullptr);
    default:
      return kNotModelled;
  }
}

Duration Threads::offset_of(clockid_t clock) const {
  const bool is_wall =
      clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
  return Duration::nanoseconds(is_wall ? simulator_.settings().wall_offset_ns : 0);
}

long Threads::get_time(clockid_t clock, timespec* time) {
  *time = timespec_of(read_clock() + offset_of(clock) - Instant());
  return 0;
}

Instant Threads::deadline_of(clockid_t clock, int flags, const timespec* time) const {
  const Instant from = (flags & TIMER_ABSTIME) != 0 ? Instant::at(-offset_of(clock).ns()) : now_;
  return from + duration_of(time);
}

long Threads::sleep(clockid_t clock, int flags, const timespec* time) {
  wait([] { return false; }, deadline_of(clock, flags, time));
  return 0;
}

long Threads::clone(const SystemCall& call) {
  const auto& [flags, stack, parents_id, childs_id, storage, unused] = call.arguments;
  constexpr long kOfThread =
      CLONE_VM | CLONE_THREAD | CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_CLEARTID;
  if ((flags.value & kOfThread) != kOfThread) return kNotModelled;
  if (threads_.size() == kThreadsMax) return -EAGAIN;
  threads_.push_back({.id = ++created_,
                      .key = ~draw(),
                      .blocked_signals = current_->blocked_signals,
                      .registers = *call.registers,
                      .stack = stack,
                      .storage = storage,
                      .id_to_clear = childs_id});
  Thread& thread = threads_.back();
  thread.context = fiber::make_fcontext(thread.stack, 0, [](fiber::transfer_t from) {
    Threads& all = *static_cast<Threads*>(from.data);
    all.kernel_.context = from.fctx;
    enter_thread(all.current_->registers, all.current_->stack, all.current_->storage);
  });
  int* const id = parents_id;
  return *id = thread.id;
}

long Threads::futex(const SystemCall& call) {
  const int* const word = call.arguments[0];
  const int flags = call.arguments[1];
  const int value = call.arguments[2];
  const unsigned bits = call.arguments[5];
  const int operation = flags & FUTEX_CMD_MASK;
  if (operation == FUTEX_WAKE) return wake(word, value);
  const bool is_absolute = operation == FUTEX_WAIT_BITSET && bits == FUTEX_BITSET_MATCH_ANY;
  if (operation != FUTEX_WAIT && !is_absolute) return kNotModelled;
  if (*word != value) return -EAGAIN;
  const clockid_t clock = (flags & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  Thread& self = *current_;
  self.futex = word;
  wait([&] { return self.futex == nullptr; },
       deadline_of(clock, is_absolute ? TIMER_ABSTIME : 0, call.arguments[3]));
  return std::exchange(self.futex, nullptr) == nullptr ? 0 : -ETIMEDOUT;
}

long Threads::wake(const int* futex, int most) {
  std::vector<Thread*> waiting;
  for (Thread& thread : threads_)
    if (thread.futex == futex) waiting.push_back(&thread);
  const std::size_t count = std::min(waiting.size(), static_cast<std::size_t>(most));
  const std::size_t first = sim::below(draw(), waiting.size() + 1);
  for (std::size_t i = 0; i < count; ++i)
    waiting[(first + i) % waiting.size()]->futex = nullptr;
  return static_cast<long>(count);
}

void Threads::begin_step(Instant now) {
  now_ = std::max(now_, now);
  cost_of_step_ = 0;
  ++step_;
}

Instant Threads::run() {
  while (true) {
    Thread* next = nullptr;
    alarms_.erase(alarms_.begin(), alarms_.upper_bound(now_));
    Instant earliest = alarms_.empty() ? Instant::never() : *alarms_.begin();
    for (Thread& thread : threads_) {
      earliest = std::min(earliest, thread.deadline);
      const bool can_run =
          thread.deadline <= now_ || (thread.is_ready != nullptr && (*thread.is_ready)());
      // The runnable thread with the lowest key runs next.  A key is a random number that changes
      // at each of the thread's calls.
      if (can_run && (next == nullptr || thread.key < next->key)) next = &thread;
    }
    // If no thread can run, the result is the earliest deadline.  One that is over 10 million
    // seconds away counts as never, because the simulated clock cannot convert very distant times.
    if (next == nullptr)
      return earliest > now_ + Duration::seconds(10'000'000) ? Instant::never() : earliest;
    resume(*next);
    if (next->has_ended) threads_.remove_if([](const Thread& thread) { return thread.has_ended; });
  }
}

void Threads::resume(Thread& thread) {
  current_ = &thread;
  thread.context = fiber::jump_fcontext(thread.context, this).fctx;
  current_ = &kernel_;
}

void Threads::suspend(const std::function<bool()>* is_ready, Instant deadline) {
  current_->is_ready = is_ready;
  current_->deadline = deadline;
  while (true) {
    kernel_.context = fiber::jump_fcontext(kernel_.context, nullptr).fctx;
    if (!is_inspecting_) return;
    simulator_.send({Message::Kind::kStack, {}, "", bytes_of(tools::this_stack())});
  }
}

void Threads::send_stacks(const std::function<bool()>& idle) {
  is_inspecting_ = true;
  for (Thread& thread : threads_)
    if (thread.is_ready != &idle) resume(thread);
  is_inspecting_ = false;
}

bool Threads::wait(const std::function<bool()>& is_ready, Instant deadline) {
  const std::uint64_t step = step_;
  if (!is_ready() && deadline > now_) suspend(&is_ready, deadline);
  if (step != step_) current_->points = current_->yields = 0;
  return is_ready();
}

void Threads::wait_for_disk(const std::function<bool()>& is_ready) {
  suspend(&is_ready, Instant::never());
  current_->yields = 0;
}

// The pause grows with the number of yields in a row, so that a spinning thread causes few events.
void Threads::yield(Duration least) {
  current_->yields = std::min(current_->yields + 1, 60);
  suspend(nullptr, now_ + std::min(least * (1 << current_->yields / 2), timeout_));
}

void Threads::preempt(const char* when, const void* caller, int cost) {
  if (current_ == &kernel_) return;
  if ((cost_of_step_ += cost) > kCostPerStep) return yield(Duration::milliseconds(1));
  // Each chance to delay a thread (`points` counts them) lowers the probability of its next delay.
  // Otherwise code that takes locks very often would hardly advance.
  const std::uint64_t choice = draw();
  if (!sim::chance(choice, delay_ppm_ * 8 / (8 + current_->points++))) return;
  const Duration delay = sim::log_uniform(choice, timeout_ / 1000, timeout_ / 5);
  if (when != nullptr && simulator_.settings().is_traced != 0)
    add_note(fmt::format("delayed for {}us {}", delay.ns() / 1000, when), caller);
  suspend(nullptr, now_ + delay);
}

std::uint64_t Threads::draw() {
  return current_->key = mix(current_->key, 1);
}

void Threads::rekey(std::uint64_t key) {
  current_->key = mix(simulator_.settings().machine_key, key);
}

void Threads::add_note(const std::string& text, const void* place) {
  simulator_.send({Message::Kind::kNote,
                   {reinterpret_cast<std::intptr_t>(place)},
                   text,
                   fmt::format(" (thread {})", current_->id)});
}

}  // namespace holdfast::posix
