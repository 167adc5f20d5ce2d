#include "real/wire/monotonic.h"

#include <algorithm>
#include <chrono>

namespace holdfast::real {

Instant monotonic_now() {
  const auto since = std::chrono::steady_clock::now().time_since_epoch();
  return Instant::at(std::chrono::duration_cast<std::chrono::nanoseconds>(since).count());
}

std::uint64_t wall_clock_ms() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::max<std::int64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since).count(), 0));
}

}  // namespace holdfast::real
