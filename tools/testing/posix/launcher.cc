#include "tools/testing/posix/launcher.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>

#include <sys/auxv.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "tools/testing/posix/kernel/traps.h"

namespace holdfast::posix {
namespace {

char** first_argument = nullptr;

// Libraries print the addresses of their statics, or seed random numbers with them.  So before
// main(), the program starts itself again without random addresses, unless a container forbids it.
[[gnu::constructor(101)]] void fix_addresses(int, char** arguments, char** environment) {
  first_argument = arguments;
  constexpr unsigned long kQuery = 0xffffffff;
  const auto is_fixed = [] { return (::personality(kQuery) & ADDR_NO_RANDOMIZE) != 0; };
  if (is_fixed() || ::getauxval(AT_SECURE) != 0) return;
  ::personality(static_cast<unsigned>(::personality(kQuery) | ADDR_NO_RANDOMIZE));
  if (is_fixed())
    ::execve(reinterpret_cast<const char*>(::getauxval(AT_EXECFN)), arguments, environment);
}

// Simulated machines inherit whether main() ignores SIGPIPE, so that setting must not depend on the
// parent process of the test.
[[gnu::constructor(101)]] void reset_broken_pipe() {
  ::signal(SIGPIPE, SIG_DFL);
}

// This message has one byte of data, and passes a file descriptor to another process.
struct SocketMessage {
  char byte = 0;
  iovec part{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{.msg_iov = &part,
                .msg_iovlen = 1,
                .msg_control = control.data(),
                .msg_controllen = control.size()};
};

std::array<int, 2> socket_pair() {
  std::array<int, 2> ends{};
  HOLDFAST_CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0, errno);
  return ends;
}

int ask_for_fork(int server) {
  const std::array<int, 2> ends = socket_pair();
  SocketMessage message;
  cmsghdr* const control = CMSG_FIRSTHDR(&message.header);
  control->cmsg_len = CMSG_LEN(sizeof(int));
  control->cmsg_level = SOL_SOCKET;
  control->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(control), &ends[1], sizeof(int));
  HOLDFAST_CHECK(TEMP_FAILURE_RETRY(::sendmsg(server, &message.header, MSG_NOSIGNAL)) == 1, errno);
  ::close(ends[1]);
  return ends[0];
}

// Forks for each socket that arrives, and returns that socket in the child.  The parent exits when
// the other end of `requests` is closed.
int serve_forks(int requests) {
  // The further processes of a machine end just after its first one, and then become children of
  // this process.  They would otherwise stay as zombies in a container without an init process.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  while (true) {
    SocketMessage message;
    if (TEMP_FAILURE_RETRY(::recvmsg(requests, &message.header, 0)) != 1) break;
    const cmsghdr* const control = CMSG_FIRSTHDR(&message.header);
    if (control == nullptr) continue;
    int socket = -1;
    std::memcpy(&socket, CMSG_DATA(control), sizeof socket);
    if (::fork() == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::close(requests);
      return socket;
    }
    ::close(socket);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
  // The wait for the children lasts at most one second.  The alarm then kills this process, and
  // with it any child that hangs.
  ::alarm(1);
  while (::wait(nullptr) > 0) {
  }
  ::_exit(0);
}

}  // namespace

Launcher::Launcher(const std::function<void(int)>& body) {
  const std::array<int, 2> ends = socket_pair();
  std::fflush(nullptr);
  first_ = ::fork();
  HOLDFAST_CHECK(first_ >= 0, errno);
  ::close(ends[first_ == 0 ? 0 : 1]);
  to_first_ = ends[0];
  if (first_ != 0) return;
  // SIGINT and SIGTERM may reach the whole process group.  The forked processes ignore them, and
  // exit when their sockets are closed.
  ::signal(SIGINT, SIG_IGN);
  ::signal(SIGTERM, SIG_IGN);
  // The program gets a fixed name.  The C library copies the name into allocated messages, so heap
  // addresses would otherwise depend on its length.
  *first_argument = program_invocation_name = program_invocation_short_name = ::strdup("program");
  prepare_for_traps();
  body(serve_forks(serve_forks(ends[1])));
  ::_exit(0);
}

Launcher::~Launcher() {
  if (to_own_ >= 0) ::close(to_own_);
  ::close(to_first_);
  ::waitpid(first_, nullptr, 0);
}

// Errors are ignored here, because they only make runs slower.
OneProcessor::OneProcessor(int processor) {
  cpu_set_t one{};
  CPU_SET(static_cast<unsigned>(processor), &one);
  if (::sched_getaffinity(0, sizeof before_, &before_) == 0)
    ::sched_setaffinity(0, sizeof one, &one);
}

OneProcessor::~OneProcessor() {
  ::sched_setaffinity(0, sizeof before_, &before_);
}

int Launcher::launch() {
  if (worker_ != ::getpid()) {
    worker_ = ::getpid();
    to_own_ = ask_for_fork(to_first_);
  }
  return ask_for_fork(to_own_);
}

}  // namespace holdfast::posix
