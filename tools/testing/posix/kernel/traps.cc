#include "tools/testing/posix/kernel/traps.h"

#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>

#include <asm/hwcap2.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/trace/stack_overflow.h"

#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/posix/kernel/spin_watch.h"
#include "tools/testing/runner/stack.h"

namespace holdfast::posix {
namespace {

// Linux reads this byte at each system call, to decide whether to run the call or to raise SIGSYS.
volatile char selector = SYSCALL_DISPATCH_FILTER_ALLOW;
std::uintptr_t kernel_storage = 0;
TrapHandler* trap_handler = nullptr;
// This is set only on the way from call_in_trap() into its trap.
const std::function<void()>* volatile work_of_trap = nullptr;

std::uintptr_t thread_storage() {
  std::uintptr_t base = 0;
  asm volatile("rdfsbase %0" : "=r"(base));
  return base;
}

void switch_mode(char new_selector, std::uintptr_t storage) {
  asm volatile("wrfsbase %0" : : "r"(storage) : "memory");
  selector = new_selector;
}

// The stack protector is off, because it reads its value from thread-local storage, and an
// executable that is just starting has none yet.
__attribute__((no_stack_protector)) void trap_system_call(int, siginfo_t* info, void* context) {
  KernelMode mode;
  if (const std::function<void()>* const work = work_of_trap) {
    work_of_trap = nullptr;
    return (*work)();
  }
  const greg_t* const r = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
  // The system calls of 32-bit code have other numbers, so they get -1, which is not modelled.
  const long number = info->si_arch == AUDIT_ARCH_X86_64 ? info->si_syscall : -1;
  trap_handler->on_system_call(
      {number,
       {{{r[REG_RDI]}, {r[REG_RSI]}, {r[REG_RDX]}, {r[REG_R10]}, {r[REG_R8]}, {r[REG_R9]}}},
       static_cast<ucontext_t*>(context),
       &mode.storage()});
}

bool emulate_rdtsc(greg_t* registers) {
  const char* const code = Argument{registers[REG_RIP]};
  const bool names_processor = std::strncmp(code, "\x0f\x01\xf9", 3) == 0;
  if (!names_processor && std::strncmp(code, "\x0f\x31", 2) != 0) return false;
  const std::uint64_t ticks = trap_handler->ticks();
  registers[REG_RAX] = static_cast<std::uint32_t>(ticks);
  registers[REG_RDX] = static_cast<std::uint32_t>(ticks >> 32);
  if (names_processor) registers[REG_RCX] = 0;
  registers[REG_RIP] += names_processor ? 3 : 2;
  return true;
}

__attribute__((no_stack_protector)) void trap_fault(int signal, siginfo_t* info, void* context) {
  const KernelMode mode;
  mcontext_t& all = static_cast<ucontext_t*>(context)->uc_mcontext;
  if (signal == SIGPROF) return trap_handler->on_tick(mode.has_left_user_code() ? &all : nullptr);
  if (signal == SIGTRAP && info->si_code == TRAP_TRACE)
    return mode.has_left_user_code() ? trap_handler->on_instruction(all) : SpinWatch::end(all);
  greg_t* const registers = all.gregs;
  if (signal == SIGSEGV && info->si_code == SI_KERNEL && emulate_rdtsc(registers)) return;
  const char* const text =
      real::is_stack_overflow(*info, context)
          ? "Stack overflow.  End the recursion, or raise Program::stack_bytes."
      : signal == SIGFPE ? "The code under test has divided by zero."
      : signal == SIGSEGV || signal == SIGBUS
          ? "The code under test has used a bad address."
          : "The code under test has executed an illegal instruction.";
  // A code that is not positive means that some real process has sent the signal.
  if (!mode.has_left_user_code() || info->si_code <= 0 ||
      !trap_handler->offer_fault(*info, *static_cast<ucontext_t*>(context), text))
    trap_handler->on_fault(text);
}

// The C library reads clocks through the vDSO, code that Linux maps into each process.  Returns an
// empty span if this Linux has none.
std::span<char> find_vdso() {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (!line.ends_with(" [vdso]")) continue;
    const long begin = std::stol(line, nullptr, 16);
    const long end = std::stol(line.substr(line.find('-') + 1), nullptr, 16);
    return {static_cast<char*>(Argument{begin}), static_cast<std::size_t>(end - begin)};
  }
  return {};
}

// Overwrites the process's own copy of the vDSO.  Some kernels seal it against mprotect(), and
// others refuse to write read-only memory through /proc, so this tries both ways.
bool write_to_vdso(std::span<char> vdso, void* at, const std::string& code) {
  if (::mprotect(vdso.data(), vdso.size(), PROT_READ | PROT_WRITE | PROT_EXEC) == 0) {
    code.copy(static_cast<char*>(at), code.size());
    return ::mprotect(vdso.data(), vdso.size(), PROT_READ | PROT_EXEC) == 0;
  }
  const int memory = ::open("/proc/self/mem", O_WRONLY | O_CLOEXEC);
  const long written = ::pwrite(memory, code.data(), code.size(), reinterpret_cast<off_t>(at));
  ::close(memory);
  return written == std::ssize(code);
}

// Replaces the functions of the vDSO with plain system calls.
void redirect_vdso() {
  void* const library = ::dlopen("linux-vdso.so.1", RTLD_LAZY | RTLD_NOLOAD);
  if (library == nullptr) return;
  const std::span<char> vdso = find_vdso();
  for (const auto& [name, number] : {std::pair("__vdso_clock_gettime", SYS_clock_gettime),
                                     {"__vdso_clock_getres", SYS_clock_getres},
                                     {"__vdso_gettimeofday", SYS_gettimeofday},
                                     {"__vdso_time", SYS_time},
                                     {"__vdso_getcpu", SYS_getcpu},
                                     {"__vdso_getrandom", SYS_getrandom}}) {
    // The instructions are mov to eax, syscall and ret.
    std::string code = "\xb8" + bytes_of(int{number}) + "\x0f\x05\xc3";
    // A caller passes -1 as the fifth argument to ask for the size of getrandom's state.  It gets
    // -ENOSYS, and so does not use this function.  Ordinary calls must still work, because the test
    // program's C library asked before the vDSO was changed.  The instructions are push -38, pop
    // rax, inc r8, and jz to the ret.
    if (number == SYS_getrandom) code.insert(0, "\x6a\xda\x58\x49\xff\xc0\x74\x07");
    if (void* const at = ::dlsym(library, name))
      HOLDFAST_CHECK(write_to_vdso(vdso, at, code), errno);
  }
}

void turn_traps_on() {
  struct sigaction action = {};
  ::sigaction(SIGSYS, nullptr, &action);
  // The prctl() traps all system calls, except in the first 10 bytes of `sa_restorer`.  That is the
  // C library's code that returns from a signal handler, which needs a real system call.
  constexpr unsigned long kRestorerBytes = 10;
  HOLDFAST_CHECK(::prctl(PR_SET_SYSCALL_USER_DISPATCH,
                         PR_SYS_DISPATCH_ON,
                         action.sa_restorer,
                         kRestorerBytes,
                         &selector) == 0,
                 errno);
  const timeval tick{0, TrapHandler::kTickMs * 1000L};
  const itimerval ticks{tick, tick};
  ::setitimer(ITIMER_PROF, &ticks, nullptr);
}

}  // namespace

[[gnu::noinline]] KernelMode::KernelMode() : selector_(selector), storage_(thread_storage()) {
  switch_mode(SYSCALL_DISPATCH_FILTER_ALLOW, kernel_storage);
}

[[gnu::noinline]] KernelMode::~KernelMode() {
  switch_mode(selector_, storage_);
}

bool KernelMode::has_left_user_code() const {
  return selector_ == SYSCALL_DISPATCH_FILTER_BLOCK;
}

std::string why_traps_cannot_work() {
  if ((::getauxval(AT_HWCAP2) & HWCAP2_FSGSBASE) == 0 ||
      ::prctl(PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_OFF, 0UL, 0UL, 0UL) != 0 ||
      ::access("/proc/self/maps", R_OK) != 0) {
    return "this machine cannot pass system calls to the simulator; use Linux 5.11 or later with "
           "/proc, outside of an emulator or valgrind";
  }
  // This tests whether the vDSO is writable.  It writes the byte that is already there, and so
  // changes nothing.
  if (const std::span<char> vdso = find_vdso();
      !vdso.empty() && !write_to_vdso(vdso, vdso.data(), {vdso.front()})) {
    return "this machine lets no process change its own vDSO, which the simulator must do to set "
           "the clocks; allow memory that is writable and executable, or boot Linux with "
           "proc_mem.force_override=always";
  }
  // This detects a replaced malloc: mallinfo2() counts the block only if it came from the C
  // library's allocator.
  const std::size_t before = ::mallinfo2().uordblks;
  void* volatile const block = std::malloc(10'000);
  const bool is_counted = ::mallinfo2().uordblks != before;
  std::free(block);
  return is_counted ? ""
                    : "a Program needs the C library's malloc; link it without another "
                      "allocator, and without AddressSanitizer or ThreadSanitizer";
}

void prepare_for_traps() {
  redirect_vdso();
  // The first stack trace loads a library, which is impossible once system calls are trapped.  So
  // one is taken now.
  tools::this_stack();
  real::use_signal_stack();
  // The high limit on arenas gives each thread of the program its own malloc arena.  None may share
  // the arena of the code that models the kernel, whose addresses differ between runs.
  ::mallopt(M_ARENA_MAX, 1 << 20);
  ::mallopt(M_MMAP_THRESHOLD, 1 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 1 << 30);
  void* volatile const room = std::malloc(512 << 10);
  std::free(room);
  // Each mapped file and each open real file takes a real descriptor, so the limit is raised.
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

void start_traps(TrapHandler& handler, void* (*first_thread)(void*), void* argument) {
  trap_handler = &handler;
  kernel_storage = thread_storage();
  struct sigaction action = {};
  action.sa_sigaction = trap_fault;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER;
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGPROF})
    ::sigaction(signal, &action, nullptr);
  // SA_NODEFER keeps SIGSYS unblocked.  A simulated thread may wait inside this handler while other
  // threads enter it for their system calls.
  action.sa_sigaction = trap_system_call;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  ::sigaction(SIGSYS, &action, nullptr);
  HOLDFAST_CHECK(::prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0, errno);
  turn_traps_on();
  // fork() takes all locks of malloc before its system call, so the modelled kernel could not
  // allocate while it handles that call.  This handler makes the call before the locks are taken.
  ::pthread_atfork([] { ::syscall(SYS_fork); }, nullptr, nullptr);
  pthread_t thread{};
  selector = SYSCALL_DISPATCH_FILTER_BLOCK;
  const int error = ::pthread_create(&thread, nullptr, first_thread, argument);
  selector = SYSCALL_DISPATCH_FILTER_ALLOW;
  HOLDFAST_CHECK(error == 0, error);
}

void restart_traps() {
  // The inherited stack belongs to a thread of another host.
  const stack_t none{.ss_flags = SS_DISABLE};
  HOLDFAST_CHECK(::sigaltstack(&none, nullptr) == 0, errno);
  turn_traps_on();
}

void call_in_trap(const std::function<void()>& work) {
  work_of_trap = &work;
  long number = -1;
  asm volatile("syscall" : "+a"(number) : : "rcx", "r11", "memory");
}

void use_trap_stack(std::span<char> stack) {
  // With SS_AUTODISARM, Linux forgets the stack when a trap begins, so that other threads can run.
  constexpr int kAutoDisarm = INT_MIN;
  const stack_t wanted{stack.data(), kAutoDisarm, stack.size()};
  HOLDFAST_CHECK(::sigaltstack(&wanted, nullptr) == 0, errno);
}

void enter_thread(const mcontext_t& registers, std::uintptr_t storage) {
  static_assert(REG_R8 == 0 && REG_RDI == 8 && REG_RDX == 12 && REG_RIP == 16);
  switch_mode(SYSCALL_DISPATCH_FILTER_BLOCK, storage);
  asm volatile(
      "mov %%rcx, %%rsp\n"
      "mov 0(%%rax), %%r8; mov 8(%%rax), %%r9; mov 16(%%rax), %%r10; mov 32(%%rax), %%r12\n"
      "mov 40(%%rax), %%r13; mov 48(%%rax), %%r14; mov 56(%%rax), %%r15; mov 64(%%rax), %%rdi\n"
      "mov 72(%%rax), %%rsi; mov 80(%%rax), %%rbp; mov 88(%%rax), %%rbx; mov 96(%%rax), %%rdx\n"
      "mov 128(%%rax), %%rcx; xor %%eax, %%eax; jmp *%%rcx"
      :
      : "a"(registers.gregs), "c"(registers.gregs[REG_RSP])
      : "memory");
  __builtin_unreachable();
}

bool is_user_code_running() {
  return selector == SYSCALL_DISPATCH_FILTER_BLOCK;
}

void at_lock(const char* when, const void* caller) {
  if (!is_user_code_running()) return;
  const KernelMode mode;
  trap_handler->on_lock(when, caller);
}

}  // namespace holdfast::posix
