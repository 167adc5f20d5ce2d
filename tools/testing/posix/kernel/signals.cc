#include "tools/testing/posix/kernel/signals.h"

#include <algorithm>
#include <csignal>
#include <cstring>

#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/time.h>

// A user's signal handler returns to this code, which calls rt_sigreturn.  The C library has the
// same code, but its system call is exempt from trapping, so the model would not see it.  Stack
// unwinders recognise these exact bytes, and also read the byte before them, hence the nop.
extern "C" void holdfast_leave_handler();
asm(".pushsection .text; nop; holdfast_leave_handler: movq $15, %rax; syscall; .popsection");

namespace holdfast::posix {
namespace {

constexpr std::uint64_t kDefaultHandler = 0;
constexpr std::uint64_t kIgnoringHandler = 1;
constexpr SignalSet kUnblockable = signal_bit(SIGKILL) | signal_bit(SIGSTOP);
constexpr SignalSet kHarmless =
    signal_bit(SIGCHLD) | signal_bit(SIGURG) | signal_bit(SIGWINCH) | signal_bit(SIGCONT);
constexpr SignalSet kStopping =
    signal_bit(SIGSTOP) | signal_bit(SIGTSTP) | signal_bit(SIGTTIN) | signal_bit(SIGTTOU);
constexpr SignalSet kFaults =
    signal_bit(SIGSEGV) | signal_bit(SIGBUS) | signal_bit(SIGFPE) | signal_bit(SIGILL);

// What a handler finds on its stack.  The floating-point registers lie above it.
struct HandlerFrame {
  void (*restorer)();
  ucontext_t context;
  siginfo_t info;
};

bool is_ignored(const Process& process, int signal) {
  const std::uint64_t handler = process.actions.at(static_cast<std::size_t>(signal)).handler;
  return handler == kIgnoringHandler ||
         (handler == kDefaultHandler && (signal_bit(signal) & kHarmless) != 0);
}

// Returns true if SA_RESTART applies to the call.
bool is_restartable(const SystemCall& call) {
  constexpr std::array kOthers{SYS_poll,
                               SYS_ppoll,
                               SYS_select,
                               SYS_pselect6,
                               SYS_epoll_wait,
                               SYS_epoll_pwait,
                               SYS_epoll_pwait2,
                               SYS_nanosleep,
                               SYS_clock_nanosleep,
                               SYS_pause,
                               SYS_rt_sigsuspend,
                               SYS_rt_sigtimedwait,
                               SYS_io_getevents};
  if (call.number == SYS_futex) return call.arguments[3].value == 0;
  return std::ranges::count(kOthers, call.number) == 0;
}

std::size_t float_bytes_of(const ucontext_t& context) {
  // Linux notes the size of the extended state in the last bytes of the basic state.
  const auto* const end = reinterpret_cast<const _fpx_sw_bytes*>(context.uc_mcontext.fpregs + 1);
  return end[-1].magic1 == FP_XSTATE_MAGIC1 ? end[-1].extended_size : sizeof(_libc_fpstate);
}

timeval timeval_of(Duration time) {
  const timespec exact = timespec_of(time);
  return {exact.tv_sec, exact.tv_nsec / 1000};
}

}  // namespace

// A descriptor of signalfd().
struct Signals::Reader final : Description {
  explicit Reader(Signals& all) : signals(all) {}

  long read(std::span<char> to) override {
    if (to.size() < sizeof(signalfd_siginfo)) return -EINVAL;
    const siginfo_t info = signals.take(wanted);
    if (info.si_signo == 0) return -EAGAIN;
    ++taken;
    const signalfd_siginfo result{.ssi_signo = static_cast<unsigned>(info.si_signo),
                                  .ssi_code = info.si_code,
                                  .ssi_pid = static_cast<unsigned>(info.si_pid),
                                  .ssi_uid = kUserId,
                                  .ssi_status = info.si_status};
    return static_cast<long>(bytes_of(result).copy(to.data(), to.size()));
  }

  unsigned events() const override {
    // After a fork, each process sees its own signals here.
    return (signals.threads_.current().all_pending() & wanted) != 0 ? POLLIN : 0;
  }

  std::uint64_t wake_ups(unsigned) const override { return taken; }

  Signals& signals;
  SignalSet wanted = 0;
  std::uint64_t taken = 0;
};

Signals::Signals(Simulator& simulator, Threads& threads, Descriptors& descriptors)
    : simulator_(simulator),
      threads_(threads),
      descriptors_(descriptors) {
  threads.process().actions[SIGPIPE].handler =
      reinterpret_cast<std::uintptr_t>(::signal(SIGPIPE, SIG_IGN));
}

long Signals::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  Threads::Thread& self = threads_.current();
  switch (call.number) {
    case SYS_rt_sigaction:
      return set_action(a[0], a[1], a[2]);
    case SYS_rt_sigprocmask:
      return set_mask(a[0], a[1], a[2]);
    case SYS_sigaltstack:
      return set_stack(a[0], a[1]);
    case SYS_kill:
      return kill(a[0], a[1]);
    case SYS_tkill:
      return kill_thread(a[0], a[1]);
    case SYS_tgkill:
      return kill_thread(a[1], a[2]);
    case SYS_rt_sigpending:
      return store(a[0], self.all_pending() & self.blocked);
    case SYS_rt_sigsuspend:
      threads_.block_during_call(a[0]);
      return threads_.wait([] { return false; });
    case SYS_rt_sigtimedwait:
      return await(*static_cast<SignalSet*>(a[0]), a[1], a[2]);
    case SYS_signalfd:
      return answer({SYS_signalfd4, {a[0], a[1], a[2]}});
    case SYS_signalfd4: {
      const auto reader =
          int{a[0]} == -1 ? std::make_shared<Reader>(*this) : descriptors_.find<Reader>(a[0]);
      if (!reader) return -EINVAL;
      reader->wanted = *static_cast<SignalSet*>(a[1]);
      return int{a[0]} == -1 ? descriptors_.add(reader, a[3]) : int{a[0]};
    }
    case SYS_setitimer:
      return set_timer(a[0], a[1], a[2]);
    case SYS_getitimer:
      return set_timer(a[0], nullptr, a[1]);
    case SYS_alarm: {
      itimerval timer{{}, {unsigned{a[0]}, 0}};
      set_timer(ITIMER_REAL, &timer, &timer);
      const auto [seconds, rest] = timer.it_value;
      return seconds + (rest >= 500'000 || (seconds == 0 && rest > 0) ? 1 : 0);
    }
    default:
      return kNotModelled;
  }
}

long Signals::kill(int id, int signal) {
  if (signal < 0 || signal > Process::kSignalsMax) return -EINVAL;
  if (signal != 0 && (signal_bit(signal) & kStopping) != 0) return kNotModelled;
  Process& self = threads_.process();
  if (id == -1 && self.is_first()) return kNotModelled;
  const auto is_meant = [&](const Process& each) {
    return id == -1 ? !each.is_first() && &each != &self : each.is_named_by(id, self);
  };
  const siginfo_t info = signal_info(signal, SI_USER, self.id);
  long result = -ESRCH;
  for (const std::shared_ptr<Process>& each : threads_.processes()) {
    if (!is_meant(*each)) continue;
    if (each->is_first() && !self.is_first()) return -EPERM;
    if (signal != 0 && each.get() != &self) send(*each, info);
    result = 0;
  }
  // The caller comes last, because SIGKILL ends it at once.
  if (signal != 0 && is_meant(self)) send(self, info);
  return result;
}

long Signals::kill_thread(int id, int signal) {
  if (signal < 0 || signal > Process::kSignalsMax) return -EINVAL;
  if (signal == SIGABRT) {
    if (!may_abort()) simulator_.crash("The process has aborted.");
    simulator_.send({Message::Kind::kCounted, {}, "an abort after a disk error"});
  }
  const auto thread = std::ranges::find(threads_.all(), id, &Threads::Thread::id);
  if (thread == threads_.all().end() || thread->process.get() != &threads_.process()) return -ESRCH;
  if (signal == 0) return 0;
  if ((signal_bit(signal) & kStopping) != 0) return kNotModelled;
  if (!is_ignored(*thread->process, signal) || (thread->blocked & signal_bit(signal)) != 0)
    thread->pending.add(signal_info(signal, SI_TKILL, thread->process->id));
  return 0;
}

void Signals::send(Process& to, const siginfo_t& info) {
  const int signal = info.si_signo;
  if (signal == SIGKILL) return threads_.end_process(to, SIGKILL);
  const auto blocks = [&](const Threads::Thread& thread) {
    return thread.process.get() == &to && (thread.blocked & signal_bit(signal)) != 0;
  };
  if (is_ignored(to, signal) && std::ranges::none_of(threads_.all(), blocks)) return;
  to.pending.add(info);
}

long Signals::set_action(unsigned signal, const Process::Action* action, Process::Action* before) {
  if (signal == 0 || signal > Process::kSignalsMax) return -EINVAL;
  if (action != nullptr && (signal == SIGKILL || signal == SIGSTOP)) return -EINVAL;
  Process::Action& own = threads_.process().actions.at(signal);
  const Process::Action old = std::exchange(own, action != nullptr ? *action : own);
  if (before != nullptr) *before = old;
  return 0;
}

long Signals::set_mask(int how, const SignalSet* signals, SignalSet* before) {
  SignalSet& mask = threads_.current().blocked;
  const SignalSet old = mask;
  if (signals != nullptr) {
    if (how != SIG_BLOCK && how != SIG_UNBLOCK && how != SIG_SETMASK) return -EINVAL;
    mask = how == SIG_BLOCK ? old | *signals : how == SIG_UNBLOCK ? old & ~*signals : *signals;
    mask &= ~kUnblockable;
  }
  if (before != nullptr) *before = old;
  return 0;
}

long Signals::set_stack(const stack_t* stack, stack_t* before) {
  stack_t& own = threads_.current().handler_stack;
  const stack_t old = std::exchange(own, stack != nullptr ? *stack : own);
  if (before != nullptr) *before = old;
  return 0;
}

long Signals::set_timer(int which, const itimerval* wanted, itimerval* before) {
  const auto is_wrong = [](const timeval& time) {
    return time.tv_sec < 0 || time.tv_usec < 0 || time.tv_usec >= 1'000'000;
  };
  if (wanted != nullptr && (is_wrong(wanted->it_value) || is_wrong(wanted->it_interval)))
    return -EINVAL;
  const Duration first = wanted != nullptr ? duration_of(&wanted->it_value) : Duration();
  // Computing takes no simulated time, so a timer of processor time would never be due.  Such a
  // timer can therefore only be turned off.
  if (which != ITIMER_REAL)
    return first == Duration() ? store({long(before)}, itimerval{}) : kNotModelled;
  Process& process = threads_.process();
  const bool is_set = process.alarm != Instant::never();
  const itimerval old{timeval_of(process.alarm_interval),
                      timeval_of(is_set ? process.alarm - threads_.now() : Duration())};
  if (wanted != nullptr) {
    process.alarm = first == Duration() ? Instant::never() : threads_.now() + first;
    process.alarm_interval = duration_of(&wanted->it_interval);
  }
  if (before != nullptr) *before = old;
  return 0;
}

Instant Signals::on_time() {
  const std::vector<int> owners = descriptors_.take_owners_to_signal();
  Instant next = owners.empty() ? Instant::never() : threads_.now();
  for (const std::shared_ptr<Process>& process : threads_.processes()) {
    if (process->has_ended) continue;
    if (std::ranges::count(owners, process->id) != 0)
      send(*process, signal_info(SIGIO, SI_KERNEL, 0));
    if (process->alarm <= threads_.now()) {
      const Duration interval = process->alarm_interval;
      process->alarm = interval == Duration() ? Instant::never() : threads_.now() + interval;
      send(*process, signal_info(SIGALRM, SI_KERNEL, 0));
      next = threads_.now();
    }
    next = std::min(next, process->alarm);
  }
  return next;
}

long Signals::await(SignalSet wanted, siginfo_t* info, const timespec* timeout) {
  const Threads::Thread& self = threads_.current();
  if (!is_valid(timeout)) return -EINVAL;
  const auto has_one = [&] { return (self.all_pending() & wanted) != 0; };
  if (!threads_.wait(has_one, threads_.now() + duration_of(timeout))) return -EAGAIN;
  const siginfo_t taken = take(wanted);
  if (info != nullptr) *info = taken;
  return taken.si_signo;
}

siginfo_t Signals::take(SignalSet wanted) {
  Threads::Thread& self = threads_.current();
  return ((self.pending.set() & wanted) != 0 ? self.pending : self.process->pending).take(wanted);
}

void Signals::deliver(const SystemCall& call, std::optional<Threads::Interrupted> interruption) {
  Threads::Thread& self = threads_.current();
  greg_t* const registers = call.context->uc_mcontext.gregs;
  const auto repeat_call = [&] {
    constexpr int kInstructionBytes = 2;
    registers[REG_RIP] -= kInstructionBytes;
    registers[REG_RAX] = call.number;
  };
  while (self.has_signal()) {
    const siginfo_t info = take(~self.blocked);
    const int signal = info.si_signo;
    const Process::Action& action = self.process->actions.at(static_cast<std::size_t>(signal));
    if (is_ignored(*self.process, signal)) continue;
    if (action.handler == kDefaultHandler) {
      if (signal == SIGPIPE && self.process->is_first())
        simulator_.crash(
            "SIGPIPE has killed the process: it wrote to a closed connection or pipe.  Ignore "
            "that\nsignal, or send with MSG_NOSIGNAL.");
      // A handler that has reported a fault often ends by raising its signal again.
      if ((signal_bit(signal) & kFaults) != 0 && info.si_pid == self.process->id)
        simulator_.crash(
            fmt::format("The process has killed itself with SIG{}, as it does after a fault.",
                        ::sigabbrev_np(signal)));
      return threads_.end_process(*self.process, signal);
    }
    if (interruption && interruption->may_restart && (action.flags & SA_RESTART) != 0 &&
        is_restartable(call))
      repeat_call();
    interruption.reset();
    enter_handler(*call.context, info);
  }
  if (interruption) repeat_call();
  self.blocked = std::exchange(self.blocked_after_call, std::nullopt).value_or(self.blocked);
}

bool Signals::offer_fault(const siginfo_t& info, ucontext_t& context, const char* text) {
  const Threads::Thread& self = threads_.current();
  const std::uint64_t handler =
      self.process->actions.at(static_cast<std::size_t>(info.si_signo)).handler;
  if (handler <= kIgnoringHandler || (self.blocked & signal_bit(info.si_signo)) != 0) return false;
  faults_[self.id] = {info.si_signo, text};
  // The lowest bit of this register tells whether the page is in real memory, which does not
  // repeat.
  context.uc_mcontext.gregs[REG_ERR] &= ~1L;
  enter_handler(context, info);
  return true;
}

void Signals::judge_fault(const SystemCall& call) {
  constexpr std::array kWaits{
      SYS_futex, SYS_epoll_wait, SYS_epoll_pwait, SYS_poll, SYS_exit, SYS_execve};
  const Threads::Thread& self = threads_.current();
  const auto found = faults_.find(self.id);
  if (found == faults_.end()) return;
  const auto [signal, text] = found->second;
  if (call.number == SYS_exit_group && int{call.arguments[0]} != 0)
    simulator_.crash(
        fmt::format("{}  It has then exited with the status {}.", text, int{call.arguments[0]}));
  // The signal is blocked while its handler runs.
  if (std::ranges::count(kWaits, call.number) != 0 && (self.blocked & signal_bit(signal)) == 0)
    faults_.erase(found);
}

void Signals::enter_handler(ucontext_t& context, const siginfo_t& info) {
  constexpr long kRedZoneBytes = 128;
  Threads::Thread& self = threads_.current();
  Process::Action& action = self.process->actions.at(static_cast<std::size_t>(info.si_signo));
  greg_t* const registers = context.uc_mcontext.gregs;
  const stack_t& other = self.handler_stack;
  const auto other_begin = reinterpret_cast<long>(other.ss_sp);
  const long other_end = other_begin + static_cast<long>(other.ss_size);
  long top = registers[REG_RSP] - kRedZoneBytes;
  if ((action.flags & SA_ONSTACK) != 0 && (other.ss_flags & SS_DISABLE) == 0 &&
      (top < other_begin || top > other_end))
    top = other_end;
  const Argument floats{(top - static_cast<long>(float_bytes_of(context))) & ~63L};
  const Argument place{((floats.value - long{sizeof(HandlerFrame)}) & ~15L) - 8};
  HandlerFrame& frame = *static_cast<HandlerFrame*>(place);
  frame = {holdfast_leave_handler, {.uc_stack = other, .uc_mcontext = context.uc_mcontext}, info};
  std::memcpy(floats, context.uc_mcontext.fpregs, float_bytes_of(context));
  frame.context.uc_mcontext.fpregs = floats;
  frame.context.uc_sigmask.__val[0] =
      std::exchange(self.blocked_after_call, std::nullopt).value_or(self.blocked);
  registers[REG_RDI] = info.si_signo;
  registers[REG_RSI] = reinterpret_cast<long>(&frame.info);
  registers[REG_RDX] = reinterpret_cast<long>(&frame.context);
  registers[REG_RSP] = place.value;
  registers[REG_RIP] = static_cast<long>(action.handler);
  self.blocked |= action.mask | ((action.flags & SA_NODEFER) != 0 ? 0 : signal_bit(info.si_signo));
  if ((action.flags & SA_RESETHAND) != 0) action.handler = kDefaultHandler;
}

void Signals::return_from_handler(const SystemCall& call) {
  mcontext_t& registers = call.context->uc_mcontext;
  const ucontext_t& saved = *static_cast<ucontext_t*>(Argument{registers.gregs[REG_RSP]});
  std::copy_n(saved.uc_mcontext.gregs, REG_EFL + 1, registers.gregs);
  std::memcpy(registers.fpregs, saved.uc_mcontext.fpregs, float_bytes_of(*call.context));
  threads_.current().blocked = saved.uc_sigmask.__val[0] & ~kUnblockable;
}

}  // namespace holdfast::posix
