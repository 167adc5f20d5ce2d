#include "real/daemon/systemd.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <limits>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/wire/descriptor.h"

namespace holdfast::real {
namespace {

std::string_view variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Returns 0 if `text` is not a number.
std::int64_t number_in(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

}  // namespace

void notify_systemd(std::string_view message) {
  const std::string_view name = variable("NOTIFY_SOCKET");
  sockaddr_un address = {};
  const bool is_abstract = name.starts_with('@');
  if ((!is_abstract && !name.starts_with('/')) || name.size() > sizeof(address.sun_path)) return;
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path, name.size());
  if (is_abstract) address.sun_path[0] = '\0';
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  maybe(::sendto(socket.get(),
                 message.data(),
                 message.size(),
                 MSG_NOSIGNAL,
                 reinterpret_cast<const sockaddr*>(&address),
                 size) >= 0);
}

std::optional<Duration> systemd_watchdog_period() {
  const std::string_view pid = variable("WATCHDOG_PID");
  if (!pid.empty() && number_in(pid) != ::getpid()) return std::nullopt;
  const std::int64_t period_us = number_in(variable("WATCHDOG_USEC"));
  if (period_us <= 0 || period_us > std::numeric_limits<std::int64_t>::max() / 1000)
    return std::nullopt;
  return Duration::microseconds(period_us);
}

}  // namespace holdfast::real
