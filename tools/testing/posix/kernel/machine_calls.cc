#include "tools/testing/posix/kernel/machine_calls.h"

#include <algorithm>

#include <linux/capability.h>
#include <sched.h>
#include <sys/personality.h>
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

// Answers capget() and capset().  A process has no capabilities, and can get none.
long keep_capabilities(const SystemCall& call) {
  __user_cap_header_struct& header = *static_cast<__user_cap_header_struct*>(call.arguments[0]);
  __user_cap_data_struct* const first = call.arguments[1];
  const bool is_old = header.version == _LINUX_CAPABILITY_VERSION_1;
  if (!is_old && header.version != _LINUX_CAPABILITY_VERSION_2 &&
      header.version != _LINUX_CAPABILITY_VERSION_3) {
    header.version = _LINUX_CAPABILITY_VERSION_3;
    return first == nullptr && call.number == SYS_capget ? 0 : -EINVAL;
  }
  for (__user_cap_data_struct& sets : std::span(first, first == nullptr ? 0 : is_old ? 1 : 2)) {
    if (call.number == SYS_capget) sets = {};
    if ((sets.effective | sets.permitted | sets.inheritable) != 0) return -EPERM;
  }
  return 0;
}

// The argument of sched_getattr(), for a thread with the usual policy.
struct SchedulingAttributes {
  std::uint32_t size = sizeof(SchedulingAttributes);
  std::array<std::uint32_t, 11> rest{};
};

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
    default:
      return refuse_optional(call);
  }
}

long MachineCalls::refuse_optional(const SystemCall& call) {
  // Linux can be built without these calls.
  constexpr std::array kOptional{SYS_io_uring_setup,
                                 SYS_membarrier,
                                 SYS_get_mempolicy,
                                 SYS_set_mempolicy,
                                 SYS_mbind,
                                 SYS_move_pages,
                                 SYS_migrate_pages,
                                 SYS_openat2,
                                 SYS_pidfd_open,
                                 SYS_pkey_alloc,
                                 SYS_pkey_free,
                                 SYS_pkey_mprotect,
                                 SYS_add_key,
                                 SYS_request_key,
                                 SYS_keyctl,
                                 SYS_seccomp,
                                 SYS_landlock_create_ruleset,
                                 SYS_name_to_handle_at,
                                 SYS_kcmp,
                                 SYS_futex_waitv};
  // These need privileges, at least in a container.
  constexpr std::array kPrivileged{SYS_setgroups,
                                   SYS_chroot,
                                   SYS_mount,
                                   SYS_umount2,
                                   SYS_unshare,
                                   SYS_setns,
                                   SYS_sethostname,
                                   SYS_settimeofday,
                                   SYS_clock_settime,
                                   SYS_syslog,
                                   SYS_ptrace,
                                   SYS_bpf,
                                   SYS_perf_event_open,
                                   SYS_userfaultfd,
                                   SYS_fanotify_init};
  if (std::ranges::count(kOptional, call.number) != 0) return threads_.decline(call, ENOSYS);
  if (std::ranges::count(kPrivileged, call.number) != 0) return threads_.decline(call, EPERM);
  return answer_about_user(call);
}

long MachineCalls::answer_about_user(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_getuid:
    case SYS_geteuid:
    case SYS_getgid:
    case SYS_getegid:
    case SYS_setfsuid:
    case SYS_setfsgid:
      return kUserId;
    case SYS_getresuid:
    case SYS_getresgid:
      return store(a[0], kUserId) + store(a[1], kUserId) + store(a[2], kUserId);
    case SYS_getgroups:
      return 0;
    case SYS_setuid:
    case SYS_setgid:
      return keep_ids(std::span(a).first(1));
    case SYS_setreuid:
    case SYS_setregid:
      return keep_ids(std::span(a).first(2));
    case SYS_setresuid:
    case SYS_setresgid:
      return keep_ids(std::span(a).first(3));
    case SYS_capget:
    case SYS_capset:
      return keep_capabilities(call);
    case SYS_personality:
      return int{a[0]} == -1 || int{a[0]} == PER_LINUX ? 0 : threads_.decline(call, EPERM);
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
    case SYS_sched_setparam:
    case SYS_sched_setattr:
    case SYS_ioprio_set:
    case SYS_ioprio_get:
      return 0;
    case SYS_sched_getattr:
      return store(a[1], SchedulingAttributes{});
    case SYS_sched_rr_get_interval:
      return store(a[1], timespec{0, 4'000'000});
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
    case PR_GET_DUMPABLE:
    case PR_GET_THP_DISABLE:
      return 1;
    case PR_CAPBSET_READ:
      return call.arguments[1].value > CAP_LAST_CAP ? -EINVAL : 0;
    case PR_GET_KEEPCAPS:
    case PR_GET_SECCOMP:
    case PR_GET_SECUREBITS:
    case PR_SET_KEEPCAPS:
    case PR_SET_THP_DISABLE:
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
