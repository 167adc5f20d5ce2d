// Preloaded into a member, it puts the machine's clock a year ahead.  libfaketime cannot: it needs
// the allocator, and jemalloc reads the clock while it starts.

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the header's are reserved
extern "C" int clock_gettime(clockid_t clock, timespec* time) {
  constexpr time_t kYear = time_t{365} * 86'400;
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += kYear;
  return result;
}
