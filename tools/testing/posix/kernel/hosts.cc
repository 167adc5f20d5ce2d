#include "tools/testing/posix/kernel/hosts.h"

#include <atomic>
#include <csignal>
#include <cstdint>
#include <new>

#include <boost/context/detail/fcontext.hpp>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "tools/testing/posix/kernel/shared_heap.h"
#include "tools/testing/posix/kernel/traps.h"

namespace holdfast::posix {
namespace {

using boost::context::detail::fcontext_t;
using boost::context::detail::jump_fcontext;
using boost::context::detail::make_fcontext;
using boost::context::detail::transfer_t;

constexpr std::size_t kLoopStackBytes = 8 << 20;
// This real signal tells a sleeping host to look whether it has the turn.
constexpr int kWakeSignal = SIGURG;
// The exit status of a host after end_host().
constexpr int kEndedInOrder = 77;

// This lies in the shared heap.
struct Turn {
  std::atomic<Host> holder;
  // The point at which the holder continues.
  fcontext_t flow = nullptr;
};

// A host cannot sleep or fork on a shared stack, because another host would go on using that stack.
// So the flow asks for these things, and the host does them on its own stack.
struct HostRequest {
  enum class Kind : std::uint8_t { kMove, kCopy, kEnd };

  Kind kind = Kind::kMove;
  // The host that continues or, as the result of kCopy, the new one.
  Host other{};
};

// Each host has its own copy of these.
Turn* turn = nullptr;
Host the_first_host{};
Host own_host{};
fcontext_t own_stack = nullptr;

sigset_t signals_of_hosts() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, kWakeSignal);
  ::sigaddset(&set, SIGCHLD);
  return set;
}

// All other hosts are children of the first, so it alone gets SIGCHLD.  Linux kills them when it
// exits.
void await_turn() {
  const sigset_t set = signals_of_hosts();
  do {
    if (::sigwaitinfo(&set, nullptr) != SIGCHLD) continue;
    for (int status = 0; ::waitpid(-1, &status, WNOHANG) > 0;)
      if (status != W_EXITCODE(kEndedInOrder, 0)) ::_exit(0);
  } while (turn->holder != own_host);
}

// Returns 0 in the new host, once that has the turn.
long fork_host() {
  const long flags = CLONE_FILES | SIGCHLD | (own_host == the_first_host ? 0 : CLONE_PARENT);
  const long child = ::syscall(SYS_clone, flags, 0L, 0L, 0L, 0L);
  // The simulator then reports that the machine's process has vanished.  An error for the program
  // would make the run depend on the real machine.
  if (child < 0) ::_exit(0);
  if (child > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (Host{::getppid()} != the_first_host) ::_exit(0);
  own_host = Host{::getpid()};
  restart_traps();
  await_turn();
  return 0;
}

[[noreturn]] void serve_flow(void* first_data) {
  for (void* data = first_data;; data = nullptr) {
    const transfer_t from = jump_fcontext(turn->flow, data);
    turn->flow = from.fctx;
    HostRequest& request = *static_cast<HostRequest*>(from.data);
    const auto [kind, other] = request;
    if (kind == HostRequest::Kind::kCopy) {
      if (const long child = fork_host()) request.other = static_cast<Host>(child);
      continue;
    }
    turn->holder = other;
    if (::kill(static_cast<pid_t>(other), kWakeSignal) != 0) ::_exit(0);
    if (kind == HostRequest::Kind::kEnd) ::_exit(kEndedInOrder);
    await_turn();
  }
}

Host ask_host(HostRequest request) {
  HOLDFAST_REQUIRE(is_shared(&request));
  own_stack = jump_fcontext(own_stack, &request).fctx;
  return request.other;
}

}  // namespace

void run_on_hosts(void (*work)(void*), void* argument) {
  struct Work {
    void (*function)(void*);
    void* argument;
  } first{work, argument};

  start_shared_heap();
  const sigset_t set = signals_of_hosts();
  ::signal(SIGCHLD, SIG_DFL);
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  the_first_host = own_host = Host{::getpid()};
  char* const top = static_cast<char*>(allocate_shared(kLoopStackBytes)) + kLoopStackBytes;
  const fcontext_t flow = make_fcontext(top, kLoopStackBytes, [](transfer_t from) {
    own_stack = from.fctx;
    const Work& given = *static_cast<Work*>(from.data);
    given.function(given.argument);
  });
  turn = new (allocate_shared(sizeof(Turn))) Turn{own_host, flow};
  serve_flow(&first);
}

Host first_host() {
  return the_first_host;
}

Host this_host() {
  return own_host;
}

void move_to(Host host) {
  if (host != own_host) ask_host({HostRequest::Kind::kMove, host});
}

Host copy_host() {
  return ask_host({HostRequest::Kind::kCopy});
}

void end_host(Host next) {
  HOLDFAST_REQUIRE(own_host != the_first_host && own_host != next);
  ask_host({HostRequest::Kind::kEnd, next});
}

}  // namespace holdfast::posix
