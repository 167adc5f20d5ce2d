#include "tools/testing/posix/kernel/machine_calls.h"

#include <algorithm>

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <sys/timex.h>
#include <sys/utsname.h>

#include "protocol/env/hash.h"

namespace holdfast::posix {
namespace {

// The user and group ids cannot be changed.  So this returns -EPERM, unless each id is the present
// one or -1, which means "no change".
long keep_ids(std::span<const Argument> ids) {
  const auto is_own = [](Argument id) { return unsigned{id} == kUserId || int{id} == -1; };
  return std::ranges::all_of(ids, is_own) ? 0 : -EPERM;
}

// The clock is reported as synchronised, and cannot be set.
long describe_clock(timex* clock) {
  if (clock->modes != 0) return -EPERM;
  *clock = {.precision = 1, .tick = 10'000};
  return TIME_OK;
}

}  // namespace

long MachineCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_getrandom:
      return fill_randomly({static_cast<char*>(a[0]), std::size_t{a[1]}});
    case SYS_prctl:
      return control(call);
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
    case SYS_times:
      return store(a[0], tms{}) + threads_.now().ns() / 10'000'000;
    case SYS_adjtimex:
      return describe_clock(a[0]);
    case SYS_clock_adjtime:
      return describe_clock(a[1]);
    case SYS_getrlimit:
      return set_limit(a[0], nullptr, a[1]);
    case SYS_setrlimit:
      return set_limit(a[0], a[1], nullptr);
    case SYS_prlimit64:
      return set_limit(a[1], a[2], a[3]);
    // These calls need no model, because after ENOSYS the C library falls back to older calls.
    case SYS_clone3:
    case SYS_statx:
      return -ENOSYS;
    case SYS_io_uring_setup:
    case SYS_membarrier:
    case SYS_get_mempolicy:
    case SYS_set_mempolicy:
    case SYS_mbind:
    case SYS_openat2:
    case SYS_pidfd_open:
      return threads_.decline(call, ENOSYS);
    default:
      return answer_about_user(call);
  }
}

long MachineCalls::answer_about_user(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_getuid:
    case SYS_geteuid:
    case SYS_getgid:
    case SYS_getegid:
      return kUserId;
    case SYS_getresuid:
    case SYS_getresgid:
      return store(a[0], kUserId) + store(a[1], kUserId) + store(a[2], kUserId);
    case SYS_getgroups:
      return 0;
    case SYS_setuid:
    case SYS_setgid:
      return keep_ids(std::span(a).first(1));
    case SYS_setresuid:
    case SYS_setresgid:
      return keep_ids(std::span(a).first(3));
    case SYS_umask:
      return std::exchange(threads_.process().umask, mode_t{a[0]} & 0777);
    default:
      return answer_about_scheduling(call);
  }
}

// The seed alone decides which thread runs, so priorities and affinities are ignored.
long MachineCalls::answer_about_scheduling(const SystemCall& call) {
  const auto& a = call.arguments;
  const bool is_real_time = int{a[0]} == SCHED_FIFO || int{a[0]} == SCHED_RR;
  switch (call.number) {
    case SYS_setpriority:
    case SYS_sched_setaffinity:
    case SYS_sched_setscheduler:
    case SYS_sched_getscheduler:
    case SYS_ioprio_set:
      return 0;
    case SYS_getpriority:
      return NZERO;
    case SYS_sched_get_priority_min:
      return is_real_time ? 1 : 0;
    case SYS_sched_get_priority_max:
      return is_real_time ? 99 : 0;
    case SYS_sched_getparam:
      return store(a[1], 0);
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

long MachineCalls::control(const SystemCall& call) {
  switch (int{call.arguments[0]}) {
    case PR_GET_NAME:
      return store(call.arguments[1], '\0');
    case PR_SET_PDEATHSIG:
      if (std::uint64_t{call.arguments[1]} > Process::kSignalsMax) return -EINVAL;
      threads_.process().signal_at_parents_end = call.arguments[1];
      return 0;
    case PR_GET_PDEATHSIG:
      return store(call.arguments[1], threads_.process().signal_at_parents_end);
    case PR_SET_NAME:
    case PR_SET_DUMPABLE:
    case PR_SET_TIMERSLACK:
    case PR_SET_NO_NEW_PRIVS:
      return 0;
    default:
      return threads_.decline(call, EINVAL);
  }
}

rlimit MachineCalls::limit_of(int resource) const {
  const std::map<int, rlimit>& limits = threads_.process().limits;
  if (limits.contains(resource)) return limits.at(resource);
  const rlim_t most = resource == RLIMIT_NOFILE  ? kDescriptorsMax
                      : resource == RLIMIT_STACK ? 8 << 20
                                                 : RLIM_INFINITY;
  return {most, most};
}

long MachineCalls::set_limit(int resource, const rlimit* wanted, rlimit* before) {
  if (resource < 0 || resource >= RLIM_NLIMITS) return -EINVAL;
  const rlimit old = limit_of(resource);
  if (wanted != nullptr) {
    if (wanted->rlim_cur > wanted->rlim_max) return -EINVAL;
    if (wanted->rlim_max > old.rlim_max) return -EPERM;
    threads_.process().limits[resource] = *wanted;
  }
  if (before != nullptr) *before = old;
  return 0;
}

long MachineCalls::fill_randomly(std::span<char> bytes) {
  for (char& byte : bytes)
    byte = static_cast<char>(mix(simulator_.settings().boot_key, random_bytes_++));
  return std::ssize(bytes);
}

}  // namespace holdfast::posix
