#pragma once

// An additional endpoint at which clients connect with a protocol other than holdfast's own, such
// as gRPC.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "real/config/config.h"
#include "real/endpoints/client_port.h"
#include "real/ports/event_loop.h"

namespace holdfast::real {

// All functions are called on the thread of the event loop.
class ClientEndpoint {
 public:
  virtual ~ClientEndpoint() = default;

  // wind_down() makes the endpoint refuse new requests, while those in progress may finish.
  // waiting() returns the number of requests that wait for their responses.  These two and close()
  // correspond to the functions of ClientPort (client_port.h).
  virtual void wind_down() = 0;
  virtual std::size_t waiting() const = 0;
  // The number of connections so far that the endpoint refused, for example because they did not
  // speak its protocol.
  virtual std::uint64_t refused() const = 0;
  virtual void close() = 0;

  // Sets the certificates for new connections; the member has already validated them.  It is called
  // before the first connection, and after each renewal.  The TLS context of the first call is the
  // one that the member keeps informed of revoked keys, so the endpoint should keep it to look them
  // up.
  virtual void use_certificates(TlsPtr checked) = 0;

  // Gives the endpoint the memory budget, shared by all ports, for entries that wait to be sent to
  // readers.  It is called before the first connection.
  virtual void share(const std::shared_ptr<PageBudget>&) {}

  // Replaces Config::heritage for new calls.
  virtual void set_heritage(const Heritage&) {}

  // Sets the answer to health checks.  Until the first call, the endpoint reports that the member
  // is not ready.
  virtual void set_ready(bool is_ready) = 0;
};

// Opens the endpoint at the configured address, or returns null if the configuration has no such
// address.  The arguments must outlive the endpoint.  The error tells the operator what to do.
using OpenEndpoint = std::function<tl::expected<std::unique_ptr<ClientEndpoint>, std::string>(
    EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle)>;

}  // namespace holdfast::real
