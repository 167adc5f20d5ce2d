#pragma once

// Takes calls over TCP for a library that speaks its protocol itself.  Whoever does not begin as
// everyone who speaks it must is refused here, where his address is known.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/link/address.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

// Belongs to the loop's thread.
class ScreenedPort {
 public:
  struct Limits {
    // What everyone sends first, and how soon.
    std::string greeting;
    Duration patience = Duration::seconds(5);
    // Connections that have not sent it yet.  The oldest goes when there is one more.
    std::size_t waiting_max = 64;
    // Connections that were handed over and are still open.  One more is refused.
    std::size_t taken_max = 1024;
    // What callers may send instead of `greeting`; it begins with another byte.  Empty: nothing.
    std::string other_greeting = {};
  };

  // `descriptor` belongs to who is called, who closes it, and does not block; `read` is what came
  // on it so far.
  using Taken = std::function<void(int descriptor, std::string_view read, const Address& from)>;
  // `sort` is one of a few texts.
  using Refused =
      std::function<void(const Address& from, const std::string& sort, const std::string& why)>;
  using Failed = std::function<void(const std::string& why)>;

  struct Events {
    Taken taken;
    Refused refused;
    // A call could not be taken, for want of descriptors or memory.  It is tried again.
    Failed failed;
  };

  // The error names the address and says what to do.
  static tl::expected<std::unique_ptr<ScreenedPort>, std::string> open(EventLoop& loop,
                                                                       const Address& at,
                                                                       Limits limits,
                                                                       Events events);

  // Nothing is called any more, and who waits is dropped.
  virtual ~ScreenedPort() = default;

  // The one it was given, unless that was 0.
  virtual std::uint16_t port() const = 0;
};

}  // namespace holdfast::real
