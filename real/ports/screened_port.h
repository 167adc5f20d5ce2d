#pragma once

// Accepts TCP connections on behalf of a library that implements its own protocol, such as gRPC.  A
// connection that does not begin with that protocol's greeting (its fixed first bytes) is refused
// here, where the peer's address is known.  The other connections are handed over to the library.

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

// Use it only on the event loop's thread.
class ScreenedPort {
 public:
  struct Limits {
    // The bytes that every peer must send first, and the timeout for sending them.
    std::string greeting;
    Duration patience = Duration::seconds(5);
    // Maximum number of connections that have not sent the greeting yet.  At the limit, a new
    // connection replaces the oldest one.
    std::size_t waiting_max = 64;
    // Maximum number of open connections that have been handed over.  Further ones are refused.
    std::size_t taken_max = 1024;
    // An alternative greeting, or empty if there is none.  Its first byte must differ from that of
    // `greeting`.
    std::string other_greeting = {};
  };

  // Receives a connection that has sent the greeting.  The callback takes ownership of the
  // non-blocking socket `descriptor`, and must close it eventually.  `read` holds the bytes already
  // read from it.
  using Taken = std::function<void(int descriptor, std::string_view read, const Address& from)>;
  // Reports a refused connection.  `why` is the reason, and `sort` is its category, which is one of
  // a few fixed texts.
  using Refused =
      std::function<void(const Address& from, const std::string& sort, const std::string& why)>;
  using Failed = std::function<void(const std::string& why)>;

  struct Events {
    Taken taken;
    Refused refused;
    // Called when accepting fails, for example for lack of descriptors or memory.  Accepting is
    // then retried.
    Failed failed;
  };

  // Starts listening at `at`.  The error names the address and says what to do.
  static tl::expected<std::unique_ptr<ScreenedPort>, std::string> open(EventLoop& loop,
                                                                       const Address& at,
                                                                       Limits limits,
                                                                       Events events);

  // Closes the connections that have not been handed over.  No callback runs afterwards.
  virtual ~ScreenedPort() = default;

  // Returns the port that the socket listens on, which the kernel chose if port 0 was requested.
  virtual std::uint16_t port() const = 0;
};

}  // namespace holdfast::real
