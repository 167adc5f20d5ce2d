#include "tools/testing/posix/kernel.h"

#include <algorithm>
#include <bit>

#include <linux/sched.h>
#include <sys/syscall.h>

#include "tools/testing/posix/kernel/call_names.h"
#include "tools/testing/posix/kernel/files/copies.h"
#include "tools/testing/posix/kernel/line_file.h"
#include "tools/testing/posix/kernel/netlink.h"
#include "tools/testing/posix/kernel/pipes.h"

namespace holdfast::posix {
namespace {

constexpr unsigned kBusyTicksMax = 5000 / TrapHandler::kTickMs;
constexpr const char* kEndlessLoop =
    "A thread has looped for seconds without a system call or a lock.  End the loop; if it waits "
    "for\n"
    "another thread, call sched_yield() in it.";
constexpr int kSystemCallCost = 10;
constexpr int kAheadParts = 50;

const char* advice_for(const SystemCall& call, const Process& process) {
  if (!process.is_first())
    return "Turn off the feature that needs it, or let the call fail: name it in the table\n"
           "[failing_calls].  docs/test/libraries.md lists what is modelled.";
  if (call.number == SYS_fork || call.number == SYS_clone || call.number == SYS_vfork ||
      call.number == SYS_execve)
    return "Use a thread, another node, or ProgramContext::run().";
  return "Turn off the feature that needs it, make the call before program_main(), or name it in\n"
         "Program::failing_calls.  docs/test/libraries.md lists what is modelled.";
}

// Returns true for system calls at which the simulator never delays a thread.  The C library makes
// them when a thread starts or ends, where further delays would add nothing, and in abort(), where
// a delay could let a simulated crash of the machine hide the abort.
bool is_never_delayed(long number) {
  return number == SYS_rt_sigprocmask || number == SYS_rseq || number == SYS_exit ||
         number == SYS_gettid || number == SYS_getpid || number == SYS_tgkill;
}

// Returns true for the calls by which a process changes files, or speaks to others.
bool is_write(long number) {
  constexpr std::array kWrites{SYS_write,     SYS_writev,    SYS_pwrite64, SYS_pwritev,
                               SYS_sendto,    SYS_sendmsg,   SYS_sendfile, SYS_copy_file_range,
                               SYS_fsync,     SYS_fdatasync, SYS_rename,   SYS_renameat,
                               SYS_renameat2, SYS_link,      SYS_linkat,   SYS_unlink,
                               SYS_unlinkat,  SYS_mkdir,     SYS_mkdirat,  SYS_ftruncate};
  return std::ranges::count(kWrites, number) != 0;
}

}  // namespace

Kernel::Kernel(Simulator& simulator, const testing::Program& program)
    : simulator_(simulator),
      program_(program),
      threads_(simulator, program.timeout),
      machine_(simulator, threads_),
      descriptors_(simulator, threads_, machine_),
      signals_(simulator, threads_, descriptors_),
      polling_(threads_, descriptors_),
      disk_(simulator, threads_),
      real_files_(simulator, program.shown),
      paths_(threads_, descriptors_, disk_, real_files_, simulator),
      mappings_(threads_, memory_, descriptors_),
      segments_(threads_, memory_, mappings_),
      names_(threads_, descriptors_, disk_, paths_, real_files_),
      attributes_(threads_, descriptors_, disk_, paths_),
      files_({threads_, memory_, descriptors_, disk_, paths_, real_files_, mappings_}),
      loader_(memory_, real_files_, machine_),
      processes_({simulator, threads_, descriptors_, signals_, memory_, mappings_, loader_}),
      tcp_(simulator, threads_, program.timeout),
      sockets_(threads_, descriptors_, tcp_, simulator.self(), program.nodes + program.clients),
      unix_sockets_(threads_, descriptors_, paths_, names_) {
  simulator.foreign_stack = [this]() -> std::optional<std::string> {
    const AddressSpace* const memory = threads_.process().memory.get();
    return memory == nullptr ? std::nullopt : std::optional(stack_within(*memory));
  };
  // To stop at once is the right answer to a failed sync, and servers such as PostgreSQL do it by
  // abort().
  signals_.may_abort = [this] { return !threads_.process().is_first() && disk_.has_failed(); };
  simulator.flush_output = [this] { descriptors_.flush_output(); };
}

void Kernel::run() {
  while (true)
    simulator_.send({Message::Kind::kIdle, {step(simulator_.receive()).ns(), std::ssize(calls_)}});
}

Instant Kernel::step(const Message& input) {
  if (input.kind == Message::Kind::kInspect) {
    threads_.send_stacks(has_call_);
    return Instant::never();
  }
  busy_ticks_ = 0;
  threads_.begin_step(Instant::at(input.numbers[0]));
  disk_.begin_step(input.numbers[3] != 0);
  if (input.kind == Message::Kind::kFrame) tcp_.on_frame(input.text);
  if (input.kind == Message::Kind::kDisconnect)
    tcp_.on_disconnect(static_cast<int>(input.numbers[1]));
  if (input.kind == Message::Kind::kDiskDone) disk_.on_done(input.numbers[1], input.numbers[2]);
  if (input.kind == Message::Kind::kCall) calls_.push_back(input);
  for (const std::shared_ptr<Process>& process : threads_.processes())
    if (input.kind == Message::Kind::kSignal && process->takes_signals)
      signals_.send(*process,
                    signal_info(static_cast<int>(input.numbers[1]), SI_USER, Process::kFirstId));
  if (input.kind == Message::Kind::kKillChild) processes_.kill_child(program_.timeout * 10);
  tcp_.on_time();
  signals_.on_time();
  // Some language runtimes sleep for microseconds, fifty times in a row.  A simulator step for each
  // sleep would take most of a run's time.  So on a machine that runs real executables, short
  // sleeps end within this step, and the machine's clock runs ahead, at most to `horizon`.
  const Instant horizon = Instant::at(input.numbers[0]) + program_.timeout / kAheadParts;
  Instant alarm = threads_.run();
  for (;; alarm = threads_.run()) {
    if (tcp_.deliver_own_frames()) continue;
    if (alarm > horizon || threads_.processes().size() == 1) break;
    threads_.skip_to(alarm);
  }
  mappings_.write_back();
  simulator_.end_repeats();
  return std::min({alarm, tcp_.next_timer(), signals_.on_time()});
}

const Message& Kernel::next_call() {
  const KernelMode mode;
  threads_.wait_uninterrupted(has_call_);
  call_ = std::move(calls_.front());
  calls_.pop_front();
  threads_.rekey(static_cast<std::uint64_t>(call_.numbers[2]));
  return call_;
}

const testing::ProgramContext::Exit& Kernel::run(const testing::ProgramContext::Command& command) {
  call_in_trap([&] { exit_ = processes_.run(command); });
  return exit_;
}

// Answers clone3() as the clone() that does the same.
long Kernel::answer_as_clone(const SystemCall& call) {
  if (std::size_t{call.arguments[1]} < CLONE_ARGS_SIZE_VER0 ||
      std::size_t{call.arguments[1]} > kPageBytes)
    return -EINVAL;
  const auto how = from_bytes<clone_args>(
      {static_cast<char*>(call.arguments[0]), std::size_t{call.arguments[1]}});
  if (how.flags > UINT32_MAX || (how.flags & CLONE_PIDFD) != 0 || how.set_tid_size != 0)
    return threads_.decline(call, ENOSYS);
  const auto word = [](std::uint64_t value) { return Argument{static_cast<long>(value)}; };
  return answer({SYS_clone,
                 {word(how.flags | how.exit_signal),
                  word(how.stack + how.stack_size),
                  word(how.parent_tid),
                  word(how.child_tid),
                  word(how.tls)},
                 call.context,
                 call.storage});
}

long Kernel::answer(const SystemCall& call) {
  if (call.number == SYS_clone3) return answer_as_clone(call);
  long result = mappings_.answer(call);
  if (result != kNotModelled) return result;
  if (!is_never_delayed(call.number)) {
    busy_ticks_ = 0;
    threads_.current().spins = 0;
    // Go programs read the clock so often that random delays there would make them very slow.  So
    // an executable's clock reading is only counted as a cost.
    if (call.number == SYS_clock_gettime && !threads_.process().is_first()) {
      threads_.charge(1);
    } else {
      threads_.preempt(nullptr, nullptr, kSystemCallCost);
    }
  }
  if (is_write(call.number)) {
    // The pauses of a thread grow with `yields`, to slow down polling.  A thread that writes is
    // doing real work, so its count starts again.
    threads_.current().yields = 0;
    processes_.before_write();
  }
  signals_.judge_fault(call);
  result = threads_.answer(call);
  if (result == kNotModelled) result = answer_about_line_files(call, descriptors_);
  if (result == kNotModelled) result = files_.answer(call);
  if (result == kNotModelled) result = answer_about_pipes(call, descriptors_);
  if (result == kNotModelled) result = descriptors_.answer(call);
  if (result == kNotModelled) result = polling_.answer(call);
  if (result == kNotModelled) result = signals_.answer(call);
  if (result == kNotModelled) result = answer_about_copies(call, descriptors_);
  if (result == kNotModelled) result = names_.answer(call);
  if (result == kNotModelled) result = attributes_.answer(call);
  if (result == kNotModelled) result = unix_sockets_.answer(call);
  if (result == kNotModelled)
    result = answer_about_netlink(call, threads_, descriptors_, simulator_.self());
  if (result == kNotModelled) result = sockets_.answer(call);
  if (result == kNotModelled) result = machine_.answer(call);
  if (result == kNotModelled) result = segments_.answer(call);
  if (result == kNotModelled) result = processes_.answer(call);
  return result == kNotModelled ? fail_or_refuse(call) : result;
}

long Kernel::fail_or_refuse(const SystemCall& call) {
  const std::string name = name_of(call);
  const auto found = program_.failing_calls.find(name.substr(0, name.find('(')));
  if (found != program_.failing_calls.end()) return threads_.decline(call, found->second);
  simulator_.refuse(fmt::format("The system call {} is not modelled, and was refused.\n{}",
                                name,
                                advice_for(call, threads_.process())));
}

void Kernel::perform(const SystemCall& call) {
  SpinWatch::end(call.context->uc_mcontext);
  if (threads_.current().must_end) throw Threads::Ended();
  greg_t& result = call.context->uc_mcontext.gregs[REG_RAX];
  std::optional<Threads::Interrupted> interruption;
  if (call.number == SYS_rt_sigreturn) {
    signals_.return_from_handler(call);
  } else {
    try {
      result = answer(call);
    } catch (const Threads::Interrupted& how) {
      result = -EINTR;
      interruption = how;
    }
  }
  signals_.deliver(call, interruption);
}

void Kernel::on_system_call(const SystemCall& call) {
  try {
    return perform(call);
  } catch (const Threads::Ended&) {
    // end_thread() never returns, so it is called after this block.  All threads share the modelled
    // kernel's state of exception handling, and this exception must not stay active there.
  }
  processes_.end_thread();
}

void Kernel::on_lock(const char* when, const void* caller) {
  busy_ticks_ = 0;
  threads_.current().spins = 0;
  threads_.preempt(when, caller, 1);
}

std::uint64_t Kernel::ticks() {
  return static_cast<std::uint64_t>(threads_.read_clock().ns());
}

bool Kernel::offer_fault(const siginfo_t& info, ucontext_t& context, const char* text) {
  SpinWatch::end(context.uc_mcontext);
  return signals_.offer_fault(info, context, text);
}

void Kernel::on_fault(std::string_view text) {
  simulator_.crash(text);
}

void Kernel::on_tick(mcontext_t* registers) {
  if (++busy_ticks_ > kBusyTicksMax) simulator_.crash(kEndlessLoop);
  // Checking whether a busy thread is spinning is slow, so it is done only after 2, 4, 8, ...
  // ticks.
  if (registers != nullptr && busy_ticks_ > 1 && std::has_single_bit(busy_ticks_))
    spin_watch_.begin(*registers, busy_ticks_);
}

void Kernel::on_instruction(mcontext_t& registers) {
  if (!spin_watch_.after_instruction(registers)) return;
  try {
    return let_others_run();
  } catch (const Threads::Ended&) {
    // As in on_system_call().
  }
  processes_.end_thread();
}

// Puts a spinning thread to sleep.  The sleep doubles each time that the thread is found spinning
// again, and after kSpinsMax times the loop counts as endless.
void Kernel::let_others_run() {
  constexpr int kSpinsMax = 12;
  const int spins = threads_.current().spins++;
  if (spins == kSpinsMax) simulator_.crash(kEndlessLoop);
  if (spins == 0) {
    simulator_.send({Message::Kind::kCounted, {}, "a thread spins"});
    threads_.note("spins without a system call, so the other threads run");
  }
  busy_ticks_ = 0;
  threads_.sleep_for(program_.timeout / kAheadParts * (1 << spins));
}

}  // namespace holdfast::posix
