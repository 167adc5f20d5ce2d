#pragma once

// A way in for clients besides the clients' port, which speaks another protocol.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "real/config/config.h"
#include "real/ports/event_loop.h"
#include "real/service/client_port.h"

namespace holdfast::real {

// Everything is called on the loop's thread.
class ClientEndpoint {
 public:
  virtual ~ClientEndpoint() = default;

  // As ClientPort's.
  virtual void wind_down() = 0;
  virtual std::size_t waiting() const = 0;
  // What it complained of so far: callers that were none of ours, and the like.
  virtual std::uint64_t refused() const = 0;
  virtual void close() = 0;

  // Certificates that passed the member's checks, for new connections: before the first one, and
  // after each renewal.
  virtual void use_certificates(TlsPtr checked) = 0;

  // What it tells those who ask for the member's health; at first: not ready.
  virtual void set_ready(bool is_ready) = 0;
};

// Opens it where the configuration says; null: nowhere.  What is given outlives it; the error says
// what to do.
using OpenEndpoint = std::function<tl::expected<std::unique_ptr<ClientEndpoint>, std::string>(
    EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle)>;

}  // namespace holdfast::real
