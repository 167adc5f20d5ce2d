// Preloaded into a member, it puts the machine's clock ahead by CLOCK_AHEAD_DAYS, which may be
// negative, or else by a year.  libfaketime cannot: it needs the allocator, and jemalloc reads the
// clock while it starts.

#include <cstdlib>

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the header's are reserved
extern "C" int clock_gettime(clockid_t clock, timespec* time) {
  const char* const days = std::getenv("CLOCK_AHEAD_DAYS");
  const time_t ahead = (days == nullptr ? 365 : std::strtol(days, nullptr, 10)) * 86'400;
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += ahead;
  return result;
}
