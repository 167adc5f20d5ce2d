// Questions about time, threads, signals, processes and the machine.

#include <array>
#include <csignal>
#include <filesystem>
#include <thread>

#include <asm/prctl.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <sched.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <sys/wait.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

alignas(8) char bytes[4096];
volatile std::sig_atomic_t handled = 0;
const char* volatile handler_frame = nullptr;

void handle(int signal, int flags = 0) {
  struct sigaction action = {};
  action.sa_flags = flags;
  action.sa_handler = [](int) {
    handled = handled + 1;
    handler_frame = static_cast<char*>(__builtin_frame_address(0));
  };
  ::sigaction(signal, &action, nullptr);
  handled = 0;
}

long milliseconds_of(clockid_t clock) {
  timespec time{};
  call(SYS_clock_gettime, clock, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1'000'000;
}

void ask_about_time() {
  const timespec wrong{0, 1'000'000'000};
  const timespec fifth{0, 200'000'000};
  const long worked = milliseconds_of(CLOCK_PROCESS_CPUTIME_ID);
  const long began = milliseconds_of(CLOCK_MONOTONIC);
  timex clock{};
  HOLDFAST_ASK(call(SYS_nanosleep, &wrong));
  HOLDFAST_ASK(call(SYS_clock_nanosleep, CLOCK_MONOTONIC, 0, &fifth));
  HOLDFAST_ASK(milliseconds_of(CLOCK_MONOTONIC) - began >= 200);
  HOLDFAST_ASK(milliseconds_of(CLOCK_PROCESS_CPUTIME_ID) - worked < 150);
  HOLDFAST_ASK(call(SYS_clock_getres, CLOCK_MONOTONIC, bytes) + call(SYS_gettimeofday, bytes));
  HOLDFAST_ASK(call(SYS_time) > 1'600'000'000 && call(SYS_times, bytes) != -1);
  HOLDFAST_ASK(call(SYS_adjtimex, &clock) >= 0 &&
               call(SYS_clock_adjtime, CLOCK_REALTIME, &clock) >= 0);
}

void ask_about_machine() {
  rlimit files{};
  std::array<unsigned, 3> ids{};
  HOLDFAST_ASK(call(SYS_getrlimit, RLIMIT_NOFILE, &files) +
               call(SYS_setrlimit, RLIMIT_NOFILE, &files));
  const rlimit few{3, files.rlim_max};
  const rlimit wrong{9, 8};
  HOLDFAST_ASK(call(SYS_prlimit64, 0, RLIMIT_NOFILE, &few) + ::dup(0));
  HOLDFAST_ASK(::setrlimit(RLIMIT_NOFILE, &files) + ::setrlimit(RLIMIT_NOFILE, &wrong));
  HOLDFAST_ASK(call(SYS_getrandom, bytes, 9) + call(SYS_uname, bytes) + bytes[0]);
  HOLDFAST_ASK(call(SYS_sysinfo, bytes) + call(SYS_getrusage, RUSAGE_SELF, bytes));
  HOLDFAST_ASK(call(SYS_prctl, PR_SET_NAME, "name") + call(SYS_prctl, 9999));
  HOLDFAST_ASK(call(SYS_umask, 077) * 1000 + call(SYS_umask, 022));
  HOLDFAST_ASK(call(SYS_getuid) == call(SYS_geteuid) && call(SYS_getgid) == call(SYS_getegid));
  HOLDFAST_ASK(call(SYS_getresuid, &ids[0], &ids[1], &ids[2]) + call(SYS_setuid, ids[2]));
  HOLDFAST_ASK(call(SYS_getresgid, &ids[0], &ids[1], &ids[2]) + call(SYS_setgid, ids[2]));
  HOLDFAST_ASK(call(SYS_setresuid, -1, -1, -1) + call(SYS_setresgid, -1, -1, -1));
  HOLDFAST_ASK(call(SYS_getgroups) >= 0 && call(SYS_getcpu, bytes) == 0);
  HOLDFAST_ASK(call(SYS_setpriority, PRIO_PROCESS, 0, 20 - call(SYS_getpriority, PRIO_PROCESS)));
  HOLDFAST_ASK(call(SYS_sched_getaffinity, 0, 512, bytes) > 0 &&
               call(SYS_sched_setaffinity, 0, 8, bytes) == 0);
  HOLDFAST_ASK(call(SYS_sched_getparam, 0, bytes) +
               call(SYS_sched_setscheduler, 0, SCHED_OTHER, bytes));
  HOLDFAST_ASK(call(SYS_sched_getscheduler) + call(SYS_sched_yield) + call(SYS_ioprio_set, 1));
  HOLDFAST_ASK(call(SYS_sched_get_priority_min, SCHED_FIFO) +
               call(SYS_sched_get_priority_max, SCHED_FIFO));
  for (const long number : {SYS_clone3,
                            SYS_io_uring_setup,
                            SYS_membarrier,
                            SYS_get_mempolicy,
                            SYS_set_mempolicy,
                            SYS_mbind,
                            SYS_openat2,
                            SYS_pidfd_open})
    HOLDFAST_ASK(fails(call(number, -1, -1, -1, -1, -1)));
}

// Linux has this function since 6.11.  It must either refuse the query for its state, or answer it.
void ask_about_vdso() {
  void* const vdso = ::dlopen("linux-vdso.so.1", RTLD_LAZY | RTLD_NOLOAD);
  const auto draw = reinterpret_cast<long (*)(void*, std::size_t, unsigned, void*, std::size_t)>(
      ::dlsym(vdso, "__vdso_getrandom"));
  std::array<int, 16> sizes{};
  HOLDFAST_ASK(!draw || draw(nullptr, 0, 0, sizes.data(), SIZE_MAX) == -ENOSYS || sizes[0] != 0);
  // The answer has the size of the state, and the protection and flags of its memory.
  void* const state = sizes[0] == 0 ? nullptr : ::mmap(nullptr, 4096, sizes[1], sizes[2], -1, 0);
  HOLDFAST_ASK(!draw || draw(bytes, 9, 0, state, sizes[0]) == 9);
}

// The C library makes SYS_clone, SYS_rseq, SYS_set_robust_list and SYS_exit for these threads.
void ask_about_threads() {
  int word = 1;
  const timespec moment{0, 1000};
  std::uintptr_t storage = 0;
  HOLDFAST_ASK(call(SYS_futex, &word, FUTEX_WAIT, 0));
  HOLDFAST_ASK(call(SYS_futex, &word, FUTEX_WAIT, 1, &moment));
  const timespec wrong{0, 1'000'000'000};
  HOLDFAST_ASK(call(SYS_futex, &word, FUTEX_WAIT, 1, &wrong));
  HOLDFAST_ASK(call(SYS_futex, &word, FUTEX_WAKE, 1));
  HOLDFAST_ASK(call(SYS_gettid) == call(SYS_getpid) && call(SYS_set_tid_address) == ::getpid());
  HOLDFAST_ASK(call(SYS_arch_prctl, ARCH_GET_FS, &storage) == 0 && storage == ::pthread_self());
  std::thread([] { HOLDFAST_ASK(::gettid() == ::getpid()); }).join();
  std::thread waiting([&word] {
    const std::unique_ptr<int, void (*)(int*)> cleanup(&word, [](int* own) { *own = 2; });
    call(SYS_sched_yield);
    ::pause();
  });
  ::usleep(10'000);
  HOLDFAST_ASK(::pthread_cancel(waiting.native_handle()));
  waiting.join();
  HOLDFAST_ASK(word);
}

// Handlers return by SYS_rt_sigreturn.
void ask_about_signals() {
  const std::uint64_t one = 1 << (SIGUSR1 - 1);
  const std::uint64_t none = 0;
  std::uint64_t pending = 0;
  const timespec moment{0, 1000};
  handle(SIGUSR1);
  HOLDFAST_ASK(call(SYS_rt_sigaction, SIGKILL, bytes, nullptr, 8));
  HOLDFAST_ASK(call(SYS_kill, ::getpid(), SIGUSR1) == 0 && handled == 1);
  HOLDFAST_ASK(call(SYS_kill, ::getpid(), 99));
  HOLDFAST_ASK(call(SYS_tkill, ::gettid(), SIGURG));
  HOLDFAST_ASK(call(SYS_rt_sigprocmask, SIG_BLOCK, &one, nullptr, 8));
  HOLDFAST_ASK(call(SYS_tgkill, ::getpid(), ::gettid(), SIGUSR1) == 0 && handled == 1);
  HOLDFAST_ASK(call(SYS_rt_sigpending, &pending, 8) == 0 && pending == one);
  HOLDFAST_ASK(call(SYS_rt_sigsuspend, &none, 8));
  HOLDFAST_ASK(::raise(SIGUSR1) == 0 && handled == 2);
  HOLDFAST_ASK(call(SYS_ppoll, nullptr, 0, nullptr, &none, 8) == -1 && handled == 3);
  HOLDFAST_ASK(call(SYS_rt_sigtimedwait, &one, nullptr, &moment, 8));
  HOLDFAST_ASK(::raise(SIGUSR1) + call(SYS_rt_sigtimedwait, &one, nullptr, &moment, 8));
  const auto reader = static_cast<int>(call(SYS_signalfd4, -1, &one, 8, SFD_NONBLOCK));
  HOLDFAST_ASK(::read(reader, bytes, 128));
  HOLDFAST_ASK(::kill(::getpid(), SIGUSR1) + ::read(reader, bytes, 128) + bytes[0]);
  static std::array<char, 1 << 16> other;
  const stack_t stack{other.data(), 0, other.size()};
  handle(SIGUSR2, SA_ONSTACK);
  HOLDFAST_ASK(call(SYS_sigaltstack, &stack) + ::raise(SIGUSR2));
  HOLDFAST_ASK(handler_frame > other.data() && handler_frame < other.data() + other.size());
}

void ask_about_queued_signals() {
  for (const int signal : {SIGRTMIN, SIGUSR2}) {
    handle(signal);
    const std::uint64_t one = 1UL << (signal - 1);
    call(SYS_rt_sigprocmask, SIG_BLOCK, &one, nullptr, 8);
    HOLDFAST_ASK(::kill(::getpid(), signal) + ::kill(::getpid(), signal) + ::raise(signal));
    call(SYS_rt_sigprocmask, SIG_UNBLOCK, &one, nullptr, 8);
    HOLDFAST_ASK(handled);
  }
  const std::uint64_t none = 0;
  const timespec wrong{0, -1};
  const itimerval wrong_timer{{}, {0, 1'000'000}};
  HOLDFAST_ASK(call(SYS_rt_sigtimedwait, &none, nullptr, &wrong, 8));
  HOLDFAST_ASK(call(SYS_setitimer, ITIMER_REAL, &wrong_timer));
}

void ask_about_timers() {
  // The timer repeats, because its first signal may come before the call.
  const itimerval often{{0, 20'000}, {0, 20'000}};
  itimerval off{};
  const timespec long_time{100'000, 0};
  timespec left{};
  int ends[2];
  HOLDFAST_ASK(call(SYS_alarm, 100'000) + (call(SYS_alarm, 0) > 90'000) + ::pipe(ends));
  handle(SIGALRM);
  HOLDFAST_ASK(call(SYS_setitimer, ITIMER_REAL, &often) + call(SYS_pause));
  HOLDFAST_ASK(::nanosleep(&long_time, &left));
  HOLDFAST_ASK(left.tv_sec > 90'000);
  HOLDFAST_ASK(::read(ends[0], bytes, 1));
  handle(SIGALRM, SA_RESTART);
  HOLDFAST_ASK(::poll(nullptr, 0, -1));
  std::thread writer([&] {
    while (handled < 4)
      ::usleep(5000);
    (void)!::write(ends[1], "x", 1);
  });
  HOLDFAST_ASK(::read(ends[0], bytes, 1));
  writer.join();
  HOLDFAST_ASK(::setitimer(ITIMER_REAL, &off, nullptr) + call(SYS_getitimer, ITIMER_REAL, &off) +
               off.it_value.tv_usec);
}

int start_child(const char* deed, int number) {
  const std::string self = std::filesystem::read_symlink("/proc/self/exe");
  const std::string text = std::to_string(number);
  const char* const arguments[]{self.c_str(), deed, text.c_str(), nullptr};
  pid_t child = 0;
  ::posix_spawn(&child, self.c_str(), nullptr, nullptr, const_cast<char**>(arguments), nullptr);
  return child;
}

long status_of(int child) {
  int status = 0;
  return call(SYS_wait4, child, &status) == child ? status : -1;
}

// Children end by SYS_exit_group, and the C library has SYS_vfork only as a function.
void ask_about_children() {
  HOLDFAST_ASK(call(SYS_wait4, -1));
  HOLDFAST_ASK(call(SYS_execve, "/usr/no-such-program"));
  HOLDFAST_ASK(call(SYS_execve, "/usr"));
  HOLDFAST_ASK(call(SYS_getpgrp) == call(SYS_getpgid) && call(SYS_getsid) >= 0);
  HOLDFAST_ASK(status_of(start_child("exit", 7)));
  HOLDFAST_ASK(status_of(start_child("parent", ::getpid())));
  HOLDFAST_ASK(status_of(start_child("session", 0)) + status_of(start_child("group", 0)));
  const int kept = file_with("inherited");
  HOLDFAST_ASK(status_of(start_child("write", kept)) + ::lseek(kept, 0, SEEK_CUR));
  HOLDFAST_ASK(::fcntl(kept, F_SETFD, FD_CLOEXEC) + status_of(start_child("write", kept)));
  HOLDFAST_ASK(::lockf(kept, F_LOCK, 0) + status_of(start_child("lock", 0)));
  for (const int signal : {SIGTERM, SIGKILL}) {
    int ends[2];
    const int child = ::pipe(ends) == 0 ? start_child("wait", ends[1]) : -1;
    siginfo_t info{};
    HOLDFAST_ASK(::close(ends[1]) + ::read(ends[0], bytes, 1) + ::waitpid(child, nullptr, WNOHANG));
    HOLDFAST_ASK(::kill(child, signal) + ::read(ends[0], bytes, 1));
    HOLDFAST_ASK(call(SYS_waitid, P_PID, child, &info, WEXITED | WNOWAIT) + info.si_code);
    HOLDFAST_ASK(status_of(child));
  }
  handle(SIGCHLD, SA_RESTART);
  const int child = ::vfork();
  if (child == 0) ::_exit(3);
  HOLDFAST_ASK(status_of(child));
  HOLDFAST_ASK(handled);
  HOLDFAST_ASK(std::system("/bin/true && exit 5"));
}

void ask_about_ends() {
  sigset_t ends;
  ::sigemptyset(&ends);
  ::sigaddset(&ends, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &ends, nullptr);
  const int child = start_child("exit", 7);
  siginfo_t info{};
  HOLDFAST_ASK(::sigwaitinfo(&ends, &info) == SIGCHLD && info.si_pid == child);
  HOLDFAST_ASK(info.si_code * 100 + info.si_status + status_of(child));
  const int killed = start_child("pause", 0);
  signalfd_siginfo told{};
  HOLDFAST_ASK(::kill(killed, SIGKILL) + ::read(::signalfd(-1, &ends, 0), &told, sizeof told));
  HOLDFAST_ASK(told.ssi_code * 100 + told.ssi_status + status_of(killed));
}

}  // namespace

int act_as_child(const std::string& deed, int number) {
  if (deed == "parent") return call(SYS_getppid) == number ? 0 : 1;
  if (deed == "session") return call(SYS_setsid) == ::getpid() ? 0 : 1;
  if (deed == "group") return static_cast<int>(call(SYS_setpgid));
  if (deed == "write") return ::write(number, "abc", 3) == 3 ? 0 : errno;
  if (deed == "lock") return ::lockf(::open("inherited", O_RDWR), F_TLOCK, 0) == 0 ? 0 : errno;
  if (deed == "pause") return ::pause();
  if (deed != "wait") return number;
  // The pipe is closed only when both threads have ended.
  std::thread(::pause).detach();
  return ::write(number, "x", 1) == 1 ? ::pause() : 1;
}

void ask_about_processes() {
  for (const auto ask : {ask_about_time,
                         ask_about_machine,
                         ask_about_vdso,
                         ask_about_threads,
                         ask_about_signals,
                         ask_about_queued_signals,
                         ask_about_timers,
                         ask_about_children,
                         ask_about_ends})
    ask();
}

}  // namespace holdfast::questions
