#pragma once

// The real processes of one simulated machine, which are called hosts.  Each executable has its
// memory in a host of its own (docs/internals/adr/0033-forks-are-real-processes.md).
//
// A machine still has only one flow of control.  It moves from host to host, and all other hosts
// sleep meanwhile.  The model's heap and stacks are shared, so a function can begin in one host and
// return in another.  If any host ends without end_host(), all of them end.

namespace holdfast::posix {

// The value is the id of the real process.
enum class Host : int {};

// Makes this process the first host, starts the shared heap, and calls `work` on a shared stack.
// `work` must not return.
[[noreturn]] void run_on_hosts(void (*work)(void*), void* argument);

// The host that has the memory of the test program.  It lasts as long as the machine.
Host first_host();

Host this_host();

// --- These require kernel mode and a shared stack: that of a trap, or that of the kernel's loop.

// Returns in `host`.
void move_to(Host host);

// Returns a new host with a copy of this host's memory.  The caller stays in this host.
Host copy_host();

// Ends this host, which must not be the first, and returns in `next`.
void end_host(Host next);

// The caller is in `host` for as long as this object exists.  It must not wait in the meantime.
class Visit {
 public:
  explicit Visit(Host host) { move_to(host); }

  ~Visit() { move_to(home_); }

  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

 private:
  const Host home_ = this_host();
};

}  // namespace holdfast::posix
