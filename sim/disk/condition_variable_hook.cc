// LevelDB waits on std::condition_variable for background work (in CompactRange, when the second
// write buffer fills before the first was flushed, and in its destructor), and it waits for its
// mutex.  The simulator has only one thread, so these waits would never end.  This file therefore
// replaces both functions with versions that run the other simulated threads instead.  The linker
// prefers the executable's definitions, also for calls from libleveldb.so.  All other waits in the
// process go to the real functions.

#include <cerrno>
#include <condition_variable>
#include <mutex>

#include <dlfcn.h>

#include "protocol/env/check.h"

#include "sim/disk/sim_files.h"

namespace holdfast::sim {
namespace {

// This is the only state outside a world: a wait has no other way to find the work that could end
// it.  It is per thread, because each world runs on one thread and a process may run several
// worlds.
thread_local SimFiles* running_files = nullptr;  // lint: allow(thread_local) see above

template <typename Function>
Function next_definition(const char* name) {
  const auto next = reinterpret_cast<Function>(dlsym(RTLD_NEXT, name));
  HOLDFAST_CHECK(next != nullptr, name);
  return next;
}

void real_wait(std::condition_variable* condition, std::unique_lock<std::mutex>& lock) {
  using Wait = void (*)(std::condition_variable*, std::unique_lock<std::mutex>&);
  static const Wait next =
      next_definition<Wait>("_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE");
  next(condition, lock);
}

int real_lock(pthread_mutex_t* mutex) {
  using Lock = int (*)(pthread_mutex_t*);
  static const Lock next = next_definition<Lock>("pthread_mutex_lock");
  return next(mutex);
}

}  // namespace

RunningFiles::RunningFiles(SimFiles& files) : before_(running_files) {
  running_files = &files;
}

RunningFiles::~RunningFiles() {
  running_files = before_;
}

}  // namespace holdfast::sim

void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  using holdfast::sim::running_files;
  if (running_files == nullptr) {
    holdfast::sim::real_wait(this, lock);
    return;
  }
  lock.unlock();
  const bool ran = running_files->wait_for_work();
  lock.lock();
  if (!ran) {
    HOLDFAST_UNREACHABLE(
        "deadlock: LevelDB waits inside a disk job and no background work is queued that could "
        "wake it; was a store used outside a job, or by two jobs at once?");
  }
}

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  using holdfast::sim::running_files;
  while (true) {
    const int taken = pthread_mutex_trylock(mutex);
    if (taken != EBUSY) return taken;
    if (running_files == nullptr || !running_files->wait_for_lock()) {
      return holdfast::sim::real_lock(mutex);
    }
  }
}
