#include "tools/testing/posix/kernel/process_calls.h"

#include <cerrno>
#include <csignal>
#include <cstring>

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "protocol/env/hash.h"

namespace holdfast::posix {
namespace {

template <typename Value>
long store(Argument to, const Value& value) {
  if (Value* const result = to) *result = value;
  return 0;
}

rlimit limit_of(int resource) {
  const rlim_t most = resource == RLIMIT_NOFILE  ? ProcessCalls::kDescriptorsMax
                      : resource == RLIMIT_STACK ? 8 << 20
                                                 : RLIM_INFINITY;
  return {most, most};
}

}  // namespace

ProcessCalls::ProcessCalls(Simulator& simulator, Threads& threads)
    : simulator_(simulator),
      threads_(threads) {
  actions_[SIGPIPE][0] = reinterpret_cast<std::uintptr_t>(::signal(SIGPIPE, SIG_IGN));
}

long ProcessCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_getrandom:
      return fill_randomly({static_cast<char*>(a[0]), std::size_t{a[1]}});
    case SYS_rt_sigaction:
      return set_action(a[0], a[1], a[2]);
    case SYS_rt_sigprocmask:
      return set_mask(a[0], a[1], a[2]);
    case SYS_sigaltstack:
      return store(a[1], stack_t{.ss_flags = SS_DISABLE});
    case SYS_tgkill:
      if (int{a[2]} != SIGABRT) return kNotModelled;
      simulator_.crash("The process has aborted.");
    case SYS_exit_group:
      simulator_.exit(a[0]);
    case SYS_prctl:
      if (int{a[0]} == PR_GET_NAME) return store(a[1], '\0');
      return int{a[0]} == PR_SET_NAME ? 0 : kNotModelled;
    // The seed alone decides which thread runs, so priorities and affinities are ignored.
    case SYS_setpriority:
    case SYS_sched_setaffinity:
    case SYS_sched_setscheduler:
    case SYS_sched_getscheduler:
    case SYS_ioprio_set:
      return 0;
    case SYS_sched_getparam:
      return store(a[1], 0);
    // Libraries try these calls, and fall back to older ones after ENOSYS.
    case SYS_clone3:
    case SYS_statx:
    case SYS_sendfile:
    case SYS_copy_file_range:
    case SYS_io_uring_setup:
      return -ENOSYS;
    default:
      return answer_about_machine(call);
  }
}

long ProcessCalls::answer_about_machine(const SystemCall& call) const {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_getpid:
      return Threads::kProcessId;
    case SYS_getppid:
      return 0;
    case SYS_getuid:
    case SYS_geteuid:
    case SYS_getgid:
    case SYS_getegid:
      return 1000;
    case SYS_umask:
      return 022;
    case SYS_uname: {
      utsname names{"Linux", "node0", "6.1.0", "holdfast", "x86_64", ""};
      names.nodename[4] = static_cast<char>('0' + simulator_.self().value);
      return store(a[0], names);
    }
    case SYS_sysinfo:
      return store<struct sysinfo>(a[0],
                                   {.totalram = 8UL << 30, .freeram = 4UL << 30, .mem_unit = 1});
    case SYS_getrusage:
      return store(a[1], rusage{});
    case SYS_getrlimit:
      return store(a[1], limit_of(a[0]));
    case SYS_prlimit64:
      return a[2].value != 0 ? -EPERM : store(a[3], limit_of(a[1]));
    case SYS_getcpu:
      return store(a[0], 0U) + store(a[1], 0U);
    case SYS_sched_getaffinity:
      // The machine has two processors.
      store(a[2], 0b11UL);
      return sizeof(long);
    default:
      return kNotModelled;
  }
}

long ProcessCalls::fill_randomly(std::span<char> bytes) {
  for (char& byte : bytes)
    byte = static_cast<char>(mix(simulator_.settings().boot_key, random_bytes_++));
  return std::ssize(bytes);
}

long ProcessCalls::set_action(unsigned signal, const Action* action, Action* before) {
  if (signal == 0 || signal >= actions_.size()) return -EINVAL;
  const Action old = actions_[signal];
  if (action != nullptr) actions_[signal] = *action;
  if (before != nullptr) *before = old;
  return 0;
}

long ProcessCalls::set_mask(int how, const std::uint64_t* signals, std::uint64_t* before) {
  std::uint64_t& mask = threads_.blocked_signals();
  const std::uint64_t old = mask;
  if (signals != nullptr)
    mask = how == SIG_BLOCK ? old | *signals : how == SIG_UNBLOCK ? old & ~*signals : *signals;
  if (before != nullptr) *before = old;
  return 0;
}

void ProcessCalls::raise_broken_pipe() {
  if (actions_[SIGPIPE][0] != 0 || (threads_.blocked_signals() >> (SIGPIPE - 1) & 1) != 0) return;
  simulator_.crash(
      "SIGPIPE has killed the process: it wrote to a closed connection or pipe.  Ignore "
      "that\nsignal, or send with MSG_NOSIGNAL.");
}

}  // namespace holdfast::posix
