#include "real/client/retry.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "real/wire/monotonic.h"
#include "real/wire/os_random.h"

namespace holdfast::real {

Duration drawn_pause(Duration at_most) {
  OsRandom random;
  return protocol_client::drawn_pause(random, at_most);
}

void sleep_until(Instant then) {
  const Duration left = std::max(then - monotonic_now(), Duration());
  std::this_thread::sleep_for(std::chrono::nanoseconds(left.ns()));
}

}  // namespace holdfast::real
