// Code that crashes, or makes calls that are not modelled.  $DEED names what it does, and $RUNS_AS
// is `program`, `protocol`, `store` or `list`.  The calls aim only at this process, at the working
// directory, and at the test's own port on loopback, $PORT.

#undef NDEBUG

#include <atomic>
#include <cassert>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <thread>

#include <arpa/inet.h>
#include <fcntl.h>
#include <holdfast/testing/program.h>
#include <holdfast/testing/protocol.h>
#include <linux/openat2.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace {

using namespace holdfast::testing;
using Deeds = std::map<std::string, long (*)()>;

const std::string kKeptPath = std::filesystem::absolute("kept");
const std::string kMadePath = std::filesystem::absolute("made");
const char* const kKept = kKeptPath.c_str();
const char* const kMade = kMadePath.c_str();
const pid_t kSelf = ::getpid();
long room[32];

std::string variable(const char* name) {
  return std::getenv(name) != nullptr ? std::getenv(name) : "";
}

long by_instruction(long number, const void* first, const void* second) {
  asm volatile("syscall" : "+a"(number) : "D"(first), "S"(second) : "rcx", "r11", "memory");
  return number;
}

long send_to_port(int type) {
  const sockaddr_in to{AF_INET, htons(std::stoi(variable("PORT"))), {htonl(INADDR_LOOPBACK)}};
  const int socket = ::socket(AF_INET, type, 0);
  const int result = ::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to);
  return result == 0 ? ::send(socket, "x", 1, 0) : result;
}

// Each name begins with the name of the system call that a protocol must be refused.
// clang-format off
const Deeds kRefused{
    {"link", []() -> long { return ::link(kKept, kMade); }},
    {"linkat", []() -> long { return ::linkat(AT_FDCWD, kKept, AT_FDCWD, kMade, 0); }},
    {"symlink", [] { return by_instruction(SYS_symlink, kKept, kMade); }},
    {"symlinkat", []() -> long { return ::symlinkat(kKept, AT_FDCWD, kMade); }},
    {"mknod", [] { return ::syscall(SYS_mknod, kMade, S_IFIFO | 0600, 0); }},
    {"mknodat", []() -> long { return ::mkfifo(kMade, 0600); }},
    {"chown", []() -> long { return ::chown(kKept, -1, -1); }},
    {"lchown", []() -> long { return ::lchown(kKept, -1, -1); }},
    {"fchownat", []() -> long { return ::fchownat(AT_FDCWD, kKept, -1, -1, 0); }},
    {"utime", [] { return by_instruction(SYS_utime, kKept, nullptr); }},
    {"utimes", [] { return by_instruction(SYS_utimes, kKept, nullptr); }},
    {"futimesat", [] { return ::syscall(SYS_futimesat, AT_FDCWD, kKept, nullptr); }},
    {"utimensat", []() -> long { return ::utimensat(AT_FDCWD, kKept, nullptr, 0); }},
    {"setxattr", []() -> long { return ::setxattr(kKept, "user.a", "x", 1, 0); }},
    {"lsetxattr", []() -> long { return ::lsetxattr(kKept, "user.a", "x", 1, 0); }},
    {"getxattr", [] { return ::getxattr(kKept, "user.a", nullptr, 0); }},
    {"listxattr", [] { return ::listxattr(kKept, nullptr, 0); }},
    {"removexattr", []() -> long { return ::removexattr(kKept, "user.a"); }},
    {"lremovexattr", []() -> long { return ::lremovexattr(kKept, "user.a"); }},
    {"renameat2", []() -> long {
       return ::renameat2(AT_FDCWD, kKept, AT_FDCWD, kMade, RENAME_EXCHANGE); }},
    {"openat2", [] {
       const open_how how{O_CREAT | O_WRONLY, 0600, 0};
       return ::syscall(SYS_openat2, AT_FDCWD, kMade, &how, sizeof how); }},
    {"socket", [] { return send_to_port(SOCK_DGRAM); }},
    {"socket unix", []() -> long { return ::socket(AF_UNIX, SOCK_STREAM, 0); }},
    {"socketpair", [] { return ::syscall(SYS_socketpair, AF_UNIX, SOCK_DGRAM, 0, room); }},
    {"fork library", []() -> long { return ::fork(); }},
    {"clone system", []() -> long { return std::system("touch made"); }},
    {"fork", [] { return by_instruction(SYS_fork, nullptr, nullptr); }},
    {"execve", []() -> long { return ::execl("/bin/touch", "touch", kMade, nullptr); }},
    {"kill", []() -> long { return ::kill(kSelf, SIGUSR1); }},
    {"tgkill", []() -> long { return std::raise(SIGUSR1); }},
    {"pidfd_open", [] { return ::syscall(SYS_pidfd_open, kSelf, 0); }},
    {"setsid", []() -> long { return ::setsid(); }},
    {"setpgid", []() -> long { return ::setpgid(0, 0); }},
    {"alarm", []() -> long { return ::alarm(100); }},
    {"setitimer", [] { return ::syscall(SYS_setitimer, 0, room, nullptr); }},
    {"timer_create", [] { return ::syscall(SYS_timer_create, CLOCK_MONOTONIC, nullptr, room); }},
    {"times", [] { return by_instruction(SYS_times, room, nullptr); }},
    {"signalfd4", [] { return ::syscall(SYS_signalfd4, -1, room, 8L, 0); }},
    {"inotify_init1", []() -> long { return ::inotify_init1(0); }},
    {"io_setup", [] { return ::syscall(SYS_io_setup, 1, room); }},
    {"lgetxattr", [] { return ::lgetxattr(kKept, "user.a", nullptr, 0); }},
    {"llistxattr", [] { return ::llistxattr(kKept, nullptr, 0); }},
    {"getitimer", [] { return by_instruction(SYS_getitimer, nullptr, room); }},
    {"munlockall", []() -> long { return ::munlockall(); }},
    {"shmget", [] { return ::syscall(SYS_shmget, 0, 0, 0); }},
    {"preadv", [] { return ::syscall(SYS_preadv, -1, nullptr, 0, 0, 0); }},
    {"sync", [] { return by_instruction(SYS_sync, nullptr, nullptr); }},
};

// clang-format on

long listen_twice() {
  sockaddr_in own{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  auto* const address = reinterpret_cast<sockaddr*>(&own);
  socklen_t size = sizeof own;
  for (const int socket : {::socket(AF_INET, SOCK_STREAM, 0), ::socket(AF_INET, SOCK_STREAM, 0)}) {
    ::setsockopt(socket, SOL_SOCKET, SO_REUSEPORT, &size, sizeof size);
    if (::bind(socket, address, size) != 0 || ::listen(socket, 1) != 0) return -1;
    ::getsockname(socket, address, &size);
  }
  return 0;
}

long inherit_priority() {
  pthread_mutexattr_t attributes;
  ::pthread_mutexattr_init(&attributes);
  ::pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
  pthread_mutex_t mutex;
  return ::pthread_mutex_init(&mutex, &attributes);
}

long wait_in_a_loop() {
  std::atomic<bool> is_done = false;
  const std::jthread other([&] { is_done = ::usleep(1000) == 0; });
  while (!is_done) {
  }
  return 0;
}

long sleep_by_rdrand() {
  unsigned number = 0;
  asm volatile("rdrand %0" : "=r"(number) : : "cc");
  return ::usleep(number % 1000);
}

long recurse(long depth) {
  volatile long frame[100] = {depth};
  return depth < 0 ? 0 : recurse(depth + 1) + frame[0];
}

long stay_inside() {
  std::filesystem::create_directories(std::filesystem::path(kMade).parent_path());
  std::ofstream(kMade) << "new";
  std::ofstream(kKept) << "new";
  return by_instruction(SYS_unlink, kKept, nullptr) + send_to_port(SOCK_STREAM);
}

// clang-format off
const Deeds kOthers{
    {"nothing", [] { return 0L; }},
    {"modelled", stay_inside},
    {"memfd_create", []() -> long { return ::memfd_create("made", 0); }},
    {"futex", inherit_priority},
    {"bind", listen_twice},
    {"zero_copy", []() -> long {
       return ::setsockopt(::socket(AF_INET, SOCK_STREAM, 0), SOL_SOCKET, SO_ZEROCOPY, room, 4); }},
    {"threaded_fork", []() -> long { std::thread([] {}).join(); return ::fork(); }},
    {"range_sync", []() -> long { return ::sync_file_range(::creat("made", 0600), 0, 0, 0); }},
    {"spin", wait_in_a_loop},
    {"rdrand", sleep_by_rdrand},
    {"assert", [] { assert(room[0] == 1); return 0L; }},
    {"bad_address", [] { return *reinterpret_cast<volatile long*>(room[0]); }},
    {"exception", []() -> long { throw std::runtime_error("no \x1b[2J funds"); }},
    {"recursion", [] { return recurse(0); }},
    {"loop", [] { while (static_cast<volatile long*>(room)[0] == 0) {} return 0L; }},
    {"deadlock", [] { std::mutex mutex; mutex.lock(); mutex.lock(); return 0L; }},
    {"one_call_hangs", []() -> long { return room[0]++ == 0 ? ::pause() : 0; }},
    {"exit", []() -> long { if (++room[0] == 20) std::exit(1); return 0L; }},
    {"broken_pipe", [] { return ::send(::socket(AF_INET, SOCK_STREAM, 0), "x", 1, 0); }},
};

// clang-format on

// Runs the misbehaviour that $DEED names, but only from the third call on, so that a failing run
// has earlier calls to minimise and to report.
void act(Call& call) {
  const std::string deed = variable("DEED");
  if (call.number >= 3) (kRefused.contains(deed) ? kRefused : kOthers).at(deed)();
  call.returns("");
}

std::optional<Objection> find_output(const History& history) {
  for (const Call& call : history)
    if (!call.output.empty()) return Objection{"a call has an output", {call.number}};
  return std::nullopt;
}

struct Actor final : ProtocolProcess {
  explicit Actor(NodeContext& its_context) : context(its_context) {}

  void start() override { context.emit("started", {}); }

  void on_frame(const holdfast::Frame&) override {}

  void on_call(const Call& call) override {
    Call copy = call;
    act(copy);
    context.answer(copy);
  }

  NodeContext& context;
};

}  // namespace

int main(int argc, char** argv) {
  if (variable("RUNS_AS") == "list") {
    for (const auto& [name, deed] : kRefused)
      std::puts(name.c_str());
    return 0;
  }
  const std::vector<std::string> must_occur{variable("IDLE").empty() ? "started" : "elected"};
  const Check silent{"silent", "a call has the empty output that act() gives it", find_output};
  if (variable("RUNS_AS") == "protocol") {
    return protocol_main(
        argc,
        argv,
        {.name = "deeds",
         .nodes = 1,
         .make = [](NodeContext& context) { return std::make_unique<Actor>(context); },
         .calls = {{"act"}},
         .checks = {silent},
         .must_occur = must_occur});
  }
  if (variable("RUNS_AS") == "store") {
    const auto open = [](ProgramContext&) -> std::unique_ptr<DurableStore> {
      throw std::runtime_error("cannot open");
    };
    return program_main(argc, argv, {durability_test("store", open)});
  }
  // This handler tests calls that arrive during exit().  It runs after exit() has destroyed the
  // static `programs`, and sleeps so that other threads still serve calls then.
  std::atexit([] {
    if (room[0] > 0) ::sleep(1);
  });
  static const std::vector<Program> programs{
      {.name = "deeds",
       .main =
           [](ProgramContext& context) {
             context.emit("started", {1, -2});
           },
       .calls = {{"act", Role::kOther, [](ProgramContext&, Call& call) { act(call); }}},
       .checks = variable("UNCHECKED").empty() ? std::vector{no_check()} : std::vector<Check>(),
       .must_occur = must_occur,
       .without = disk_errors(),
       .failing_calls = {{variable("FAILS").empty() ? "acct" : variable("FAILS"), EPERM}}}};
  return program_main(argc, argv, programs);
}
