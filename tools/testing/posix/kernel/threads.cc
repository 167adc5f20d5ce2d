#include "tools/testing/posix/kernel/threads.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include <asm/prctl.h>
#include <linux/futex.h>
#include <linux/rseq.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "sim/plan/keyed_random.h"

#include "tools/testing/posix/kernel/call_names.h"
#include "tools/testing/posix/kernel/memory.h"
#include "tools/testing/posix/kernel/shared_heap.h"
#include "tools/testing/posix/kernel/traps.h"

namespace holdfast::posix {
namespace {

namespace fiber = boost::context::detail;

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::size_t kThreadsMax = 2000;
constexpr std::size_t kTrapStackBytes = 256 << 10;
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

bool is_valid(const timespec* time) {
  return time == nullptr || (time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < kSecondNs);
}

timespec timespec_of(Duration time) {
  const std::int64_t ns = std::max(time, Duration()).ns();
  return {ns / kSecondNs, ns % kSecondNs};
}

Threads::Threads(Simulator& simulator, Duration timeout)
    : simulator_(simulator),
      timeout_(timeout),
      delay_ppm_(kDelayPpm[sim::below(simulator.settings().machine_key, kDelayPpm.size())]),
      processes_{std::make_shared<Process>()},
      kernel_{.key = simulator.settings().machine_key, .process = processes_.front()} {}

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
    case SYS_set_tid_address:
      current_->id_to_clear = call.arguments[0];
      return current_->id;
    case SYS_arch_prctl:
      if (int{call.arguments[0]} == ARCH_GET_FS) return store(call.arguments[1], *call.storage);
      if (int{call.arguments[0]} != ARCH_SET_FS) return -EINVAL;
      *call.storage = call.arguments[1];
      return 0;
    case SYS_sched_yield:
      yield(Duration::microseconds(1));
      return 0;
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
      return sleep(CLOCK_MONOTONIC, 0, a[0], a[1]);
    case SYS_clock_nanosleep:
      return sleep(a[0], a[1], a[2], a[3]);
    case SYS_pause:
      return sleep(CLOCK_MONOTONIC, 0, nullptr, nullptr);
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
  // A negative id names the processor-time clock of a particular thread or process.
  const bool counts_work =
      clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
  *time = timespec_of(counts_work ? processor_time_ : read_clock() + offset_of(clock) - Instant());
  return 0;
}

Instant Threads::deadline_of(clockid_t clock, int flags, const timespec* time) const {
  const Instant from = (flags & TIMER_ABSTIME) != 0 ? Instant::at(-offset_of(clock).ns()) : now_;
  return from + duration_of(time);
}

long Threads::sleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  if (!is_valid(time)) return -EINVAL;
  const Instant deadline = deadline_of(clock, flags, time);
  try {
    return wait([] { return false; }, deadline);
  } catch (const Interrupted&) {
    if (left != nullptr && (flags & TIMER_ABSTIME) == 0) *left = timespec_of(deadline - now_);
    throw;
  }
}

long Threads::clone(const SystemCall& call) {
  const auto& [flags, stack, parents_id, childs_id, storage, unused] = call.arguments;
  const auto has = [how = flags.value](long wanted) { return (how & wanted) == wanted; };
  if (!has(CLONE_VM | CLONE_THREAD)) return kNotModelled;
  if (!has_room()) return -EAGAIN;
  Thread& thread = start(current_->process, new_id(), call.context->uc_mcontext);
  thread.registers.gregs[REG_RSP] = stack;
  thread.storage = has(CLONE_SETTLS) ? std::uintptr_t{storage} : *call.storage;
  if (has(CLONE_CHILD_CLEARTID)) thread.id_to_clear = childs_id;
  if (has(CLONE_CHILD_SETTID)) store(childs_id, thread.id);
  if (has(CLONE_PARENT_SETTID)) store(parents_id, thread.id);
  return thread.id;
}

bool Threads::has_room() const {
  return threads_.size() < kThreadsMax;
}

std::ptrdiff_t Threads::count_of(const Process& process) const {
  return std::ranges::count_if(threads_,
                               [&](const Thread& each) { return each.process.get() == &process; });
}

Threads::Thread& Threads::start(std::shared_ptr<Process> process,
                                int id,
                                const mcontext_t& registers) {
  if (free_trap_stacks_.empty()) {
    void* const stack = allocate_shared(kTrapStackBytes);
    free_trap_stacks_.emplace_back(static_cast<char*>(stack), kTrapStackBytes);
  }
  threads_.push_back({.id = id,
                      .key = ~draw(),
                      .process = std::move(process),
                      .blocked = current_->blocked,
                      .registers = registers,
                      .trap_stack = free_trap_stacks_.back()});
  free_trap_stacks_.pop_back();
  Thread& thread = threads_.back();
  // The fiber begins in the lower half of the stack, because a trap may use the upper half at once.
  char* const middle = &thread.trap_stack[kTrapStackBytes / 2];
  thread.context = fiber::make_fcontext(middle, 0, [](fiber::transfer_t from) {
    Threads& all = *static_cast<Threads*>(from.data);
    all.kernel_.context = from.fctx;
    use_trap_stack(all.current_->trap_stack);
    enter_thread(all.current_->registers, all.current_->storage);
  });
  return thread;
}

// This only marks the threads, and each ends when it next continues in the modelled kernel.  For a
// thread that has not run yet, that is at its first system call.
void Threads::end_process(Process& process, int status) {
  if (process.status) return;
  process.status = status;
  for (Thread& thread : threads_)
    thread.must_end = thread.must_end || thread.process.get() == &process;
  if (current_->must_end) throw Ended();
}

void Threads::end_other_threads() {
  for (Thread& thread : threads_)
    if (thread.process == current_->process && &thread != current_) thread.must_end = true;
  wait_uninterrupted([&, &own = process()] { return count_of(own) == 1; });
}

void Threads::clear_id() {
  if (current_->id_to_clear == nullptr) return;
  *current_->id_to_clear = 0;
  wake(futex_at(current_->id_to_clear, 0), INT_MAX);
}

void Threads::end() {
  current_->has_ended = true;
  suspend(nullptr, Instant::never());
  HOLDFAST_UNREACHABLE("a thread runs after its end");
}

long Threads::futex(const SystemCall& call) {
  const int* const word = call.arguments[0];
  const int flags = call.arguments[1];
  const int value = call.arguments[2];
  const unsigned bits = call.arguments[5];
  const int operation = flags & FUTEX_CMD_MASK;
  const Futex place = futex_at(word, flags);
  if (operation == FUTEX_WAKE || operation == FUTEX_WAKE_BITSET) return wake(place, value);
  // Requeueing would move the waiters to another futex.  They are woken instead, which is correct
  // because every waiter must tolerate spurious wake-ups.
  if (operation == FUTEX_REQUEUE || operation == FUTEX_CMP_REQUEUE) return wake(place, INT_MAX);
  const bool is_absolute = operation == FUTEX_WAIT_BITSET && bits == FUTEX_BITSET_MATCH_ANY;
  if (operation != FUTEX_WAIT && !is_absolute) return kNotModelled;
  if (!is_valid(call.arguments[3])) return -EINVAL;
  if (*word != value) return -EAGAIN;
  const clockid_t clock = (flags & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  Thread& self = *current_;
  self.futex = place;
  try {
    wait([&] { return !self.futex; },
         deadline_of(clock, is_absolute ? TIMER_ABSTIME : 0, call.arguments[3]));
  } catch (const Interrupted&) {
    self.futex.reset();
    throw;
  }
  return std::exchange(self.futex, std::nullopt) ? -ETIMEDOUT : 0;
}

Threads::Futex Threads::futex_at(const int* word, int flags) const {
  const Futex own(process().memory.get(), reinterpret_cast<std::intptr_t>(word));
  return (flags & FUTEX_PRIVATE_FLAG) != 0 ? own : shared_futex(word).value_or(own);
}

long Threads::wake(const Futex& futex, int most) {
  std::vector<Thread*> waiting;
  for (Thread& thread : threads_)
    if (thread.futex == futex) waiting.push_back(&thread);
  const std::size_t count = std::min(waiting.size(), static_cast<std::size_t>(most));
  const std::size_t first = sim::below(draw(), waiting.size() + 1);
  for (std::size_t i = 0; i < count; ++i)
    waiting[(first + i) % waiting.size()]->futex.reset();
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
      // The runnable thread with the lowest key runs next.  A key is a random number that changes
      // at each of the thread's calls.
      if ((next == nullptr || thread.key < next->key) && can_run(thread)) next = &thread;
    }
    // If no thread can run, the result is the earliest deadline.  One that is over 10 million
    // seconds away counts as never, because the simulated clock cannot convert very distant times.
    if (next == nullptr)
      return earliest > now_ + Duration::seconds(10'000'000) ? Instant::never() : earliest;
    resume(*next);
    if (!next->has_ended) continue;
    free_trap_stacks_.push_back(next->trap_stack);
    threads_.remove_if([](const Thread& thread) { return thread.has_ended; });
  }
}

bool Threads::can_run(Thread& thread) {
  if (thread.deadline <= now_ || thread.must_end) return true;
  if (thread.is_interruptible && thread.has_signal()) return true;
  // `current_` is switched, because the condition might look up descriptors, and must find those of
  // the waiting thread's process.
  current_ = &thread;
  const bool is_ready = thread.is_ready != nullptr && (*thread.is_ready)();
  current_ = &kernel_;
  return is_ready;
}

void Threads::resume(Thread& thread) {
  move_to(thread.process->memory ? thread.process->memory->host : first_host());
  current_ = &thread;
  thread.context = fiber::jump_fcontext(thread.context, this).fctx;
  current_ = &kernel_;
}

void Threads::suspend(const std::function<bool()>* is_ready, Instant deadline) {
  // See call_in_trap().
  HOLDFAST_REQUIRE(is_ready == nullptr || is_shared(is_ready));
  current_->is_ready = is_ready;
  current_->deadline = deadline;
  while (true) {
    kernel_.context = fiber::jump_fcontext(kernel_.context, nullptr).fctx;
    if (!is_inspecting_) break;
    simulator_.send_stack();
  }
  // Other threads have installed their own trap stacks in the meantime.  The return from a trap
  // restores this thread's, but a thread that waited outside a trap (at a lock, say) must do so
  // here.
  const std::span<char> stack = current_->trap_stack;
  const char* const here = static_cast<char*>(__builtin_frame_address(0));
  if (here < stack.data() || here >= stack.data() + stack.size()) use_trap_stack(stack);
  if (current_->must_end) throw Ended();
}

void Threads::send_stacks(const std::function<bool()>& idle) {
  is_inspecting_ = true;
  for (Thread& thread : threads_)
    if (thread.is_ready != &idle) resume(thread);
  is_inspecting_ = false;
}

bool Threads::wait(const std::function<bool()>& is_ready, Instant deadline) {
  current_->is_interruptible = true;
  const bool has_come = wait_uninterrupted(is_ready, deadline);
  current_->is_interruptible = false;
  if (!has_come && deadline > now_) throw Interrupted();
  return has_come;
}

bool Threads::wait_uninterrupted(const std::function<bool()>& is_ready, Instant deadline) {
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

bool Threads::charge(int cost) {
  processor_time_ = processor_time_ + Duration::nanoseconds(100) * cost;
  if ((cost_of_step_ += cost) <= kCostPerStep) return false;
  yield(Duration::milliseconds(1));
  return true;
}

void Threads::preempt(const char* when, const void* caller, int cost) {
  if (current_ == &kernel_ || charge(cost)) return;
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

void Threads::block_during_call(const SignalSet* signals) {
  if (signals != nullptr) current_->blocked_after_call = std::exchange(current_->blocked, *signals);
}

long Threads::decline(const SystemCall& call, int error) {
  return decline(name_of(call), error);
}

long Threads::decline(const std::string& name, int error) {
  simulator_.send({Message::Kind::kCounted, {}, "refused " + name});
  if (declined_.insert(name).second) note("refused {}: {}", name, ::strerrorname_np(error));
  return -error;
}

void Threads::add_note(const std::string& text, const void* place) {
  simulator_.send({Message::Kind::kNote,
                   {reinterpret_cast<std::intptr_t>(place)},
                   text,
                   fmt::format(" (thread {})", current_->id)});
}

}  // namespace holdfast::posix
