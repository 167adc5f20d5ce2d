#include "real/daemon/watchdog.h"

#include <cstdint>

#include "real/daemon/systemd.h"

namespace holdfast::real {
namespace {

// The member notifies systemd this many times in each period, so that one late notification does
// not count as a hang.
constexpr std::int64_t kPerPeriod = 3;

}  // namespace

Watchdog::Watchdog(EventLoop& loop) : loop_(loop), timer_(loop, [this] { tell(); }) {
  const auto period = systemd_watchdog_period();
  if (!period) return;
  every_ = *period / kPerPeriod;
  tell();
}

void Watchdog::tell() {
  notify_systemd("WATCHDOG=1");
  timer_.set(loop_.now() + every_);
}

}  // namespace holdfast::real
