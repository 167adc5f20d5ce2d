#include "tools/testing/posix/kernel/kernel.h"

#include <sys/syscall.h>

#include "tools/testing/posix/kernel/pipes.h"
#include "tools/testing/runner/system_calls.h"

namespace holdfast::posix {
namespace {

constexpr int kBusySecondsMax = 4;
constexpr int kSystemCallCost = 10;

const char* advice_for(long number) {
  switch (number) {
    case SYS_mmap:
      return "A file cannot be mapped for shared writing.  Tell the library that it is the only\n"
             "process, as with SQLite's PRAGMA locking_mode=EXCLUSIVE or LMDB's MDB_NOLOCK.";
    case SYS_clone:
    case SYS_fork:
    case SYS_vfork:
    case SYS_execve:
      return "A machine has one process; use a thread, or another node.";
    case SYS_socket:
      return "Use TCP, and the numeric addresses of ProgramContext::address_of().";
    default:
      return "Turn off the feature that needs it, or make the call before program_main().\n"
             "docs/test/libraries.md lists what is modelled.";
  }
}

// Returns true for system calls at which the simulator never delays a thread.  The C library makes
// them when a thread starts or ends, where further delays would add nothing, and in abort(), where
// a delay could let a simulated crash of the machine hide the abort.
bool is_never_delayed(long number) {
  return number == SYS_rt_sigprocmask || number == SYS_rseq || number == SYS_clone3 ||
         number == SYS_exit || number == SYS_gettid || number == SYS_getpid || number == SYS_tgkill;
}

}  // namespace

Kernel::Kernel(Simulator& simulator, const Options& options)
    : simulator_(simulator),
      threads_(simulator, options.timeout),
      process_(simulator, threads_),
      descriptors_(simulator, threads_, process_),
      polling_(threads_, descriptors_),
      disk_(simulator, threads_),
      files_(threads_, memory_, descriptors_, disk_),
      tcp_(simulator, threads_, options.timeout),
      sockets_(threads_, descriptors_, tcp_, simulator.self(), options.machines) {}

void Kernel::run() {
  while (true)
    simulator_.send({Message::Kind::kIdle, {step(simulator_.receive()).ns(), std::ssize(calls_)}});
}

Instant Kernel::step(const Message& input) {
  if (input.kind == Message::Kind::kInspect) {
    threads_.send_stacks(has_call_);
    return Instant::never();
  }
  busy_seconds_ = 0;
  threads_.begin_step(Instant::at(input.numbers[0]));
  if (input.kind == Message::Kind::kFrame) tcp_.on_frame(input.text);
  if (input.kind == Message::Kind::kDisconnect)
    tcp_.on_disconnect(static_cast<int>(input.numbers[1]));
  if (input.kind == Message::Kind::kDiskDone) disk_.on_done(input.numbers[1], input.numbers[2]);
  if (input.kind == Message::Kind::kCall) calls_.push_back(input);
  tcp_.on_time();
  Instant alarm = threads_.run();
  while (tcp_.deliver_own_frames())
    alarm = threads_.run();
  return std::min(alarm, tcp_.next_timer());
}

const Message& Kernel::next_call() {
  const KernelMode mode;
  threads_.wait(has_call_);
  call_ = std::move(calls_.front());
  calls_.pop_front();
  threads_.rekey(static_cast<std::uint64_t>(call_.numbers[2]));
  return call_;
}

long Kernel::answer(const SystemCall& call) {
  if (const std::optional<long> of_mapping = files_.on_memory_call(call)) return *of_mapping;
  long result = memory_.answer(call);
  if (result != kNotModelled) return result;
  if (!is_never_delayed(call.number)) {
    busy_seconds_ = 0;
    threads_.preempt(nullptr, nullptr, kSystemCallCost);
  }
  result = threads_.answer(call);
  if (result == kNotModelled) result = process_.answer(call);
  if (result == kNotModelled) result = descriptors_.answer(call);
  if (result == kNotModelled) result = polling_.answer(call);
  if (result == kNotModelled) result = answer_about_pipes(call, descriptors_);
  if (result == kNotModelled) result = files_.answer(call);
  if (result == kNotModelled) result = sockets_.answer(call);
  return result;
}

long Kernel::on_system_call(const SystemCall& call) {
  const long result = answer(call);
  if (result != kNotModelled) return result;
  std::string arguments;
  // The message prints "address" for pointer arguments, whose values would not help the reader and
  // may differ from run to run.
  for (const Argument& each : std::span(call.arguments).first(3))
    arguments += each.value >> 32 > 0 ? "address, " : fmt::format("{}, ", int{each});
  simulator_.refuse(fmt::format("The system call {}({}...) is not modelled, and was refused.\n{}",
                                tools::system_call_name(call.number),
                                arguments,
                                advice_for(call.number)));
}

void Kernel::on_lock(const char* when, const void* caller) {
  busy_seconds_ = 0;
  threads_.preempt(when, caller, 1);
}

std::uint64_t Kernel::ticks() {
  return static_cast<std::uint64_t>(threads_.read_clock().ns());
}

void Kernel::on_fault(std::string_view text) {
  simulator_.crash(text);
}

void Kernel::on_second() {
  if (++busy_seconds_ <= kBusySecondsMax) return;
  simulator_.crash(
      "A thread has computed for seconds without a system call or a lock, and no other thread can\n"
      "run meanwhile.  End the loop; if it waits for another thread, call sched_yield() in it.");
}

}  // namespace holdfast::posix
