#include "tools/testing/runner/system_calls.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

namespace holdfast::tools {
namespace {

struct Rule {
  int number;
  Escape escape;
};

using enum Escape;

// For some of these, escape_of() also looks at the arguments.  A call that is in no list
// is Escape::kOther.
// clang-format off
constexpr Rule kRules[] = {
    {SYS_times, kClock}, {SYS_setitimer, kClock}, {SYS_timer_create, kClock},
    {SYS_timerfd_create, kClock}, {SYS_clock_gettime, kClock}, {SYS_gettimeofday, kClock},
    {SYS_getrandom, kRandom}, {SYS_read, kRandom}, {SYS_readv, kRandom}, {SYS_pread64, kRandom},
    {SYS_nanosleep, kSleep}, {SYS_clock_nanosleep, kSleep}, {SYS_ppoll, kSleep},
    {SYS_pselect6, kSleep}, {SYS_epoll_pwait, kSleep},
    {SYS_clone, kProcess}, {SYS_clone3, kProcess}, {SYS_execve, kProcess}, {SYS_execveat, kProcess},
    {SYS_socket, kSocket}, {SYS_connect, kSocket},
    {SYS_openat, kFile}, {SYS_openat2, kFile}, {SYS_mkdirat, kFile}, {SYS_mknodat, kFile},
    {SYS_unlinkat, kFile}, {SYS_renameat, kFile}, {SYS_renameat2, kFile}, {SYS_linkat, kFile},
    {SYS_symlinkat, kFile}, {SYS_truncate, kFile}, {SYS_fchmodat, kFile}, {SYS_fchownat, kFile},
    {SYS_utimensat, kFile}, {SYS_setxattr, kFile}, {SYS_removexattr, kFile},
    {SYS_kill, kSignal}, {SYS_tkill, kSignal}, {SYS_tgkill, kSignal},
    {SYS_exit_group, kExit},
#ifdef __x86_64__
    // Other architectures have only the system calls above.
    {SYS_alarm, kClock}, {SYS_time, kClock},
    {SYS_poll, kSleep}, {SYS_select, kSleep}, {SYS_epoll_wait, kSleep},
    {SYS_fork, kProcess}, {SYS_vfork, kProcess},
    {SYS_open, kFile}, {SYS_creat, kFile}, {SYS_mkdir, kFile}, {SYS_mknod, kFile},
    {SYS_unlink, kFile}, {SYS_rmdir, kFile}, {SYS_rename, kFile}, {SYS_link, kFile},
    {SYS_symlink, kFile}, {SYS_chmod, kFile}, {SYS_chown, kFile}, {SYS_lchown, kFile},
#endif
};

// The system calls of the kind kLook, each with the index of its argument that is a path.
struct Look {
  int number;
  std::optional<std::size_t> path = {};
};

constexpr Look kLooks[] = {
    {SYS_newfstatat, 1}, {SYS_statx, 1}, {SYS_statfs, 0}, {SYS_faccessat, 1}, {SYS_faccessat2, 1},
    {SYS_readlinkat, 1}, {SYS_getcwd}, {SYS_getppid}, {SYS_getuid}, {SYS_geteuid}, {SYS_getgid},
    {SYS_getegid}, {SYS_uname}, {SYS_getrusage}, {SYS_getcpu}, {SYS_sched_getaffinity},
#ifdef __x86_64__
    {SYS_stat, 0}, {SYS_lstat, 0}, {SYS_access, 0}, {SYS_readlink, 0},
#endif
};

// The user's code may always make these system calls.  They change only the process itself, serve
// the C library, or use a descriptor that the test program has opened.  A call that blocks is
// detected separately.
constexpr int kHarmless[] = {
    SYS_futex, SYS_mmap, SYS_munmap, SYS_mprotect, SYS_madvise, SYS_mremap, SYS_brk, SYS_mincore,
    SYS_mlock, SYS_munlock, SYS_membarrier, SYS_memfd_create,
    SYS_write, SYS_writev, SYS_pwrite64, SYS_fsync, SYS_fdatasync, SYS_ftruncate, SYS_msync,
    SYS_sendto, SYS_sendmsg, SYS_flock, SYS_close, SYS_lseek, SYS_fcntl, SYS_dup, SYS_dup3,
    SYS_pipe2, SYS_eventfd2, SYS_epoll_create1, SYS_epoll_ctl, SYS_fadvise64,
    SYS_fstat, SYS_fstatfs, SYS_getdents64,
    SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_sigaltstack, SYS_restart_syscall,
    SYS_getpid, SYS_gettid, SYS_sysinfo, SYS_getrlimit, SYS_clock_getres,
    SYS_sched_yield, SYS_prctl, SYS_rseq, SYS_wait4, SYS_exit,
#ifdef __x86_64__
    SYS_pipe, SYS_dup2, SYS_pause,
#endif
};
// clang-format on

bool is_random_device(int file) {
  struct stat status {};

  return ::fstat(file, &status) == 0 && S_ISCHR(status.st_mode) &&
         (status.st_rdev == makedev(1, 8) || status.st_rdev == makedev(1, 9));
}

// Returns the first field of a struct whose address is an argument of a system call of this
// process.
std::uint64_t flags_at(std::uint64_t address) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes arguments as numbers
  return address == 0 ? 0 : *reinterpret_cast<const std::uint64_t*>(address);
}

std::optional<Escape> escape_of_open(std::uint64_t flags) {
  if ((flags & (O_ACCMODE | O_CREAT | O_TRUNC)) == O_RDONLY) return kLook;
  return kFile;
}

// Requires: the call is an Escape::kLook.
const char* path_of(const seccomp_data& call) {
  std::optional<std::size_t> index;
  if (call.nr == SYS_openat || call.nr == SYS_openat2) index = 1;
#ifdef __x86_64__
  if (call.nr == SYS_open) index = 0;
#endif
  const Look* const look = std::ranges::find(kLooks, call.nr, &Look::number);
  if (look != std::end(kLooks)) index = look->path;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes arguments as numbers
  return index ? reinterpret_cast<const char*>(call.args[*index]) : nullptr;
}

std::optional<Escape> escape_of(const seccomp_data& call) {
  switch (call.nr) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
      if (!is_random_device(static_cast<int>(call.args[0]))) return kLook;
      break;
#ifdef __x86_64__
    case SYS_open:
      return escape_of_open(call.args[1]);
#endif
    case SYS_openat:
      return escape_of_open(call.args[2]);
    case SYS_openat2:
      return escape_of_open(flags_at(call.args[2]));
    case SYS_clone:
      return (call.args[0] & CLONE_THREAD) != 0 ? kThread : kProcess;
    case SYS_clone3:
      return (flags_at(call.args[0]) & CLONE_THREAD) != 0 ? kThread : kProcess;
    case SYS_tgkill:
      // The SIGABRT that abort() sends is allowed, because the signal handler reports it as a
      // crash.
      if (call.args[2] == SIGABRT) return std::nullopt;
      break;
    case SYS_ioctl:
      if (call.args[1] == TCGETS || call.args[1] == TIOCGWINSZ || call.args[1] == FIONREAD)
        return std::nullopt;
      break;
    case SYS_prlimit64:
      if (call.args[2] == 0) return std::nullopt;
      break;
    default:
      break;
  }
  if (std::ranges::count(kLooks, call.nr, &Look::number) != 0) return kLook;
  const Rule* const rule = std::ranges::find(kRules, call.nr, &Rule::number);
  return rule == std::end(kRules) ? kOther : rule->escape;
}

// This does not use dladdr(), which needs a lock that the waiting thread may hold.
bool is_of_ubsan(const seccomp_data& call) {
  dl_find_object found{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the address as a number
  return ::_dl_find_object(reinterpret_cast<void*>(call.instruction_pointer), &found) == 0 &&
         std::string_view(found.dlfo_link_map->l_name).contains("/libubsan.so");
}

void answer(int listener, seccomp_notif_resp response) {
  // The result is ignored.  The answer fails if a signal has interrupted the waiting system call,
  // and that call is then restarted and reported to the listener again.
  ::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

std::string_view read_about(pid_t thread, const char* name, std::span<char> buffer) {
  std::snprintf(buffer.data(), buffer.size(), "/proc/self/task/%d/%s", thread, name);
  const real::Descriptor file(::open(buffer.data(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return {};
  const ssize_t size = ::read(file.get(), buffer.data(), buffer.size());
  return {buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

}  // namespace

std::string_view system_call_name(long number) {
  static constexpr std::pair<long, std::string_view> kNames[] = {
#include "system_call_names.inc"
  };
  for (const auto& [known, name] : kNames)
    if (known == number) return name;
  return "unknown";
}

int hold_system_calls(Looks looks) {
  std::vector<int> free(std::begin(kHarmless), std::end(kHarmless));
  if (looks == Looks::kFree)
    std::ranges::transform(kLooks, std::back_inserter(free), &Look::number);
  std::vector<sock_filter> filter{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr))};
  auto to_last = static_cast<std::uint8_t>(free.size());
  for (const int harmless : free) {
    const auto number = static_cast<std::uint32_t>(harmless);
    filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, to_last--, 0));
  }
  filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF));
  filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  const sock_fprog program{static_cast<std::uint16_t>(filter.size()), filter.data()};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  // Without SPEC_ALLOW, some kernels slow the thread down as they would a sandbox.
  const unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  return static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
}

std::optional<HeldCall> receive_call(int listener, pid_t thread) {
  seccomp_notif held{};
  if (::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &held) != 0) return std::nullopt;
  if (static_cast<pid_t>(held.pid) != thread) return HeldCall{.id = held.id};
  if (is_of_ubsan(held.data)) return HeldCall{.id = held.id, .is_of_ubsan = true};
  const std::optional<Escape> escape = escape_of(held.data);
  return HeldCall{held.id, held.data.nr, escape, escape == kLook ? path_of(held.data) : nullptr};
}

void allow_call(int listener, const HeldCall& call) {
  answer(listener, {.id = call.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE});
}

void deny_call(int listener, const HeldCall& call) {
  answer(listener, {.id = call.id, .error = -EPERM});
}

Wait wait_of(pid_t thread) {
  std::array<char, 128> buffer{};
  // In /proc, the thread's state follows its name.  S is a sleep that only an event ends; a starved
  // thread has R.
  if (read_about(thread, "stat", buffer).find(") S ") == std::string_view::npos) return Wait::kNone;
  const std::string_view call = read_about(thread, "syscall", buffer);
  const auto is = [&](int number) { return call.starts_with(std::to_string(number) + ' '); };
  if (is(SYS_write) || is(SYS_writev) || call.starts_with("running")) return Wait::kNone;
  return is(SYS_futex) ? Wait::kLock : Wait::kOther;
}

}  // namespace holdfast::tools
