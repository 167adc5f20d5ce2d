// Questions that the runtimes of languages ask: about faults, privileges, /proc, /sys and
// network interfaces.

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/capability.h>
#include <net/if.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <ucontext.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

namespace fs = std::filesystem;

siginfo_t fault;
greg_t fault_place = 0;

// Each faulting instruction below has two bytes.  The handler skips it, and sets rax to 7.
void skip_instruction(int, siginfo_t* info, void* context) {
  greg_t* const registers = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
  fault = *info;
  fault_place = registers[REG_RIP];
  registers[REG_RIP] += 2;
  registers[REG_RAX] = 7;
}

long load_from(const void* address) {
  long value = 0;
  asm volatile("movl (%%rdi), %%eax" : "=a"(value) : "D"(address) : "memory");
  return value;
}

void ask_about_faults() {
  struct sigaction action = {};
  action.sa_sigaction = skip_instruction;
  action.sa_flags = SA_SIGINFO;
  constexpr std::array kSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL};
  for (const int signal : kSignals)
    ::sigaction(signal, &action, nullptr);
  const void* const closed = ::mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  const void* const empty = ::mmap(nullptr, 4096, PROT_READ, MAP_SHARED, file_with("empty"), 0);
  for (const void* const address : std::array<const void*, 3>{nullptr, closed, empty}) {
    HOLDFAST_ASK(load_from(address));
    HOLDFAST_ASK(fault.si_signo * 100 + fault.si_code);
    HOLDFAST_ASK(fault.si_addr == address);
  }
  asm volatile("divl %%ecx" : : "c"(0) : "rax", "rdx", "memory");
  HOLDFAST_ASK(fault.si_signo * 100 + fault.si_code);
  asm volatile("ud2" : : : "rax", "memory");
  HOLDFAST_ASK(fault.si_signo * 100 + fault.si_code);
  HOLDFAST_ASK(reinterpret_cast<greg_t>(fault.si_addr) == fault_place);
  for (const int signal : kSignals)
    std::signal(signal, SIG_DFL);
}

void ask_about_privileges() {
  __user_cap_header_struct header{};
  std::array<__user_cap_data_struct, 2> sets{};
  std::array<int, 16> room{};
  HOLDFAST_ASK(call(SYS_capget, &header));
  HOLDFAST_ASK(header.version);
  HOLDFAST_ASK(call(SYS_capget, &header, sets.data()));
  HOLDFAST_ASK(call(SYS_capset, &header, sets.data()));
  HOLDFAST_ASK(call(SYS_prctl, PR_CAPBSET_READ, 999));
  HOLDFAST_ASK(call(SYS_prctl, PR_GET_DUMPABLE) + call(SYS_prctl, PR_GET_KEEPCAPS));
  HOLDFAST_ASK(call(SYS_setreuid, -1, -1) + call(SYS_setregid, -1, -1));
  HOLDFAST_ASK(call(SYS_setfsuid, -1) == ::getuid() && call(SYS_setfsgid, -1) == ::getgid());
  HOLDFAST_ASK(call(SYS_personality, 0xffffffff) >= 0 && call(SYS_ioprio_get, 1) >= 0);
  HOLDFAST_ASK(call(SYS_sched_setparam, 0, room.data()));
  HOLDFAST_ASK(call(SYS_sched_getattr, 0, room.data(), 48) +
               call(SYS_sched_setattr, 0, room.data()));
  HOLDFAST_ASK(room[0] + call(SYS_sched_rr_get_interval, 0, &room[8]));
  // These arguments are invalid, so that the calls fail on Linux too, even for root.
  for (const long number : {SYS_move_pages,
                            SYS_migrate_pages,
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
                            SYS_futex_waitv,
                            SYS_setgroups,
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
                            SYS_fanotify_init})
    HOLDFAST_ASK(fails(call(number, -1, -1, -1, -1, -1)));
}

// Returns the number after the word `name` in a file.
long field_of(const char* path, const std::string& name) {
  std::ifstream file(path);
  long value = 0;
  for (std::string word; file >> word && word != name;) {
  }
  file >> value;
  return value;
}

void ask_about_system_files() {
  struct statx status = {};
  const int file = file_with("shown", "abc");
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  HOLDFAST_ASK(call(SYS_statx, AT_FDCWD, link.c_str(), 0, STATX_BASIC_STATS, &status));
  HOLDFAST_ASK(status.stx_size + status.stx_mode);
  HOLDFAST_ASK(call(SYS_statx, AT_FDCWD, "missing", 0, STATX_BASIC_STATS, &status));
  HOLDFAST_ASK(fs::read_symlink(link) == fs::absolute("shown"));
  HOLDFAST_ASK(fs::read_symlink("/proc/self/cwd") == fs::current_path());
  HOLDFAST_ASK(fs::canonical("/proc/self/exe").filename() == "linux_questions");
  HOLDFAST_ASK(fs::read_symlink("/proc/self") == std::to_string(::getpid()));
  HOLDFAST_ASK(std::distance(fs::directory_iterator("/proc/self/task"), {}));
  HOLDFAST_ASK(field_of("/proc/self/status", "Pid:") == ::getpid());
  HOLDFAST_ASK(field_of("/proc/self/status", "PPid:") == ::getppid());
  HOLDFAST_ASK(field_of("/proc/meminfo", "MemTotal:") > 0);
  for (const char* const path : {"/proc/cpuinfo",
                                 "/proc/stat",
                                 "/proc/mounts",
                                 "/proc/self/stat",
                                 "/proc/sys/vm/overcommit_memory",
                                 "/sys/devices/system/cpu/possible"})
    HOLDFAST_ASK(std::ifstream(path).get() > 0);
  struct stat disk = {};
  struct stat memory = {};
  HOLDFAST_ASK(::stat("/etc", &disk) + ::stat("/dev/shm", &memory) == 0 &&
               disk.st_dev != memory.st_dev);
  std::string command;
  HOLDFAST_ASK(std::getline(std::ifstream("/proc/self/cmdline"), command, '\0') &&
               command.ends_with("/linux_questions"));
  pthread_attr_t thread;
  HOLDFAST_ASK(::pthread_getattr_np(::pthread_self(), &thread));
  HOLDFAST_ASK(::open("/proc/self/missing", O_RDONLY));
}

// The C library asks by a netlink socket.
void ask_about_interfaces() {
  ifaddrs* first = nullptr;
  HOLDFAST_ASK(::getifaddrs(&first));
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const auto* const address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
    if (address == nullptr || address->sin_family != AF_INET ||
        address->sin_addr.s_addr != htonl(INADDR_LOOPBACK))
      continue;
    HOLDFAST_ASK(each->ifa_flags & (IFF_UP | IFF_LOOPBACK | IFF_BROADCAST));
    HOLDFAST_ASK(reinterpret_cast<const sockaddr_in*>(each->ifa_netmask)->sin_addr.s_addr);
    HOLDFAST_ASK(std::strcmp(each->ifa_name, "lo"));
  }
}

}  // namespace

void ask_about_runtimes() {
  for (const auto ask :
       {ask_about_faults, ask_about_privileges, ask_about_system_files, ask_about_interfaces})
    ask();
}

}  // namespace holdfast::questions
