// This file replaces the functions of the C and C++ libraries for which answering system calls is
// not enough.  The replacements also apply to shared libraries.

#include <cstdlib>

#include <dlfcn.h>
#include <netdb.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "tools/testing/posix/kernel/shared_heap.h"
#include "tools/testing/posix/kernel/traps.h"

namespace holdfast::posix {
namespace {

// Without a version, dlsym() returns the obsolete functions for condition variables in some C
// libraries.
void* library_function(const char* name) {
  void* const function = ::dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
  return function != nullptr ? function : ::dlsym(RTLD_NEXT, name);
}

}  // namespace

// Replaces the lock function `name` by one that runs `before`, the original, and then `after`.
// Four `long` parameters fit every such function, since each has at most four, all in registers.
#define HOLDFAST_LOCK_HOOK(name, before, after)                                                 \
  int hook_##name(long a, long b, long c, long d) __asm__(#name);                               \
  int hook_##name(long a, long b, long c, long d) {                                             \
    static const auto next = reinterpret_cast<decltype(&hook_##name)>(library_function(#name)); \
    before;                                                                                     \
    const int result = next(a, b, c, d);                                                        \
    after;                                                                                      \
    return result;                                                                              \
  }
#define HOLDFAST_HOOK_BEFORE(name, what) HOLDFAST_LOCK_HOOK(name, at_lock("before " what), )
#define HOLDFAST_HOOK_UNLOCK(name) \
  HOLDFAST_LOCK_HOOK(name, , at_lock("after an unlock", __builtin_return_address(0)))

// pthread_mutex_lock() needs no hook here.  Its replacement in sim/disk/condition_variable_hook.cc
// first calls pthread_mutex_trylock().
HOLDFAST_HOOK_BEFORE(pthread_mutex_trylock, "a lock")
HOLDFAST_HOOK_BEFORE(pthread_rwlock_rdlock, "a lock")
HOLDFAST_HOOK_BEFORE(pthread_rwlock_wrlock, "a lock")
HOLDFAST_HOOK_BEFORE(pthread_cond_wait, "a wait")
HOLDFAST_HOOK_BEFORE(pthread_cond_timedwait, "a wait")
HOLDFAST_HOOK_BEFORE(pthread_cond_clockwait, "a wait")
HOLDFAST_HOOK_BEFORE(sem_wait, "a wait")
HOLDFAST_HOOK_BEFORE(pthread_cond_signal, "a notification")
HOLDFAST_HOOK_BEFORE(pthread_cond_broadcast, "a notification")
HOLDFAST_HOOK_UNLOCK(pthread_mutex_unlock)
HOLDFAST_HOOK_UNLOCK(pthread_rwlock_unlock)
HOLDFAST_HOOK_UNLOCK(pthread_spin_unlock)
HOLDFAST_HOOK_UNLOCK(sem_post)

// The holder of a spin lock cannot run while this thread spins, so the loop has to yield.
int hook_spin_lock(pthread_spinlock_t* lock) __asm__("pthread_spin_lock");

int hook_spin_lock(pthread_spinlock_t* lock) {
  while (::pthread_spin_trylock(lock) != 0)
    ::sched_yield();
  return 0;
}

// The user's code gets IPv4 addresses unless it asks for another family.  Given both IPv4 and IPv6
// addresses, the C library would sort them with UDP sockets, which are not modelled.
int hook_getaddrinfo(const char*, const char*, const addrinfo*, addrinfo**) __asm__("getaddrinfo");

int hook_getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  static const auto next =
      reinterpret_cast<decltype(&hook_getaddrinfo)>(library_function("getaddrinfo"));
  if (!is_user_code_running()) return next(host, port, hints, found);
  addrinfo narrowed = hints != nullptr ? *hints : addrinfo{};
  if (narrowed.ai_family == AF_UNSPEC) narrowed.ai_family = AF_INET;
  const bool is_local = host != nullptr && std::string_view(host) == "localhost";
  return next(is_local ? "127.0.0.1" : host, port, &narrowed, found);
}

// The C library's fork() holds the locks of malloc during its system call, and the simulator needs
// malloc to refuse that call.  So for the user's code, this hook makes the system call directly.
pid_t hook_fork() __asm__("fork");

pid_t hook_fork() {
  static const auto next = reinterpret_cast<decltype(&hook_fork)>(library_function("fork"));
  return is_user_code_running() ? static_cast<pid_t>(::syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0))
                                : next();
}

// This replaces operator delete, whose other forms call it.  It is weak, so that a test program can
// have its own.
[[gnu::weak]] void hook_delete(void* block) __asm__("_ZdlPv");

void hook_delete(void* block) {
  if (is_shared(block)) return free_shared(block);
  static const auto next = reinterpret_cast<decltype(&hook_delete)>(::dlsym(RTLD_NEXT, "_ZdlPv"));
  next != nullptr ? next(block) : std::free(block);
}

// std::random_device would use the instruction rdrand or rdseed, which the simulator cannot catch,
// so its source of numbers is replaced.
unsigned hook_random_device(void*) __asm__("_ZNSt13random_device9_M_getvalEv");

unsigned hook_random_device(void*) {
  unsigned value = 0;
  HOLDFAST_CHECK(::getrandom(&value, sizeof value, 0) == sizeof value);
  return value;
}

}  // namespace holdfast::posix
