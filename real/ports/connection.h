#pragma once

// Opens and accepts TCP connections, with or without TLS.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"

#include "real/ports/event_loop.h"
#include "real/wire/tls.h"

namespace holdfast::real {

// Starts to connect to `to`.  Later either `events.connected` or `events.closed` is called.  The
// connection uses TLS if `tls` is set and its mode is not TlsMode::kAllow.  With TLS, `connected`
// is called only after the TLS handshake.
ConnectionPtr dial(EventLoop& loop,
                   const Address& to,
                   const Connection::Limits& limits,
                   Connection::Events events,
                   const TlsPtr& tls = nullptr);

// Like dial(), but begins with a random one of the addresses behind the name, so that repeated
// calls reach every machine that it stands for.
ConnectionPtr dial_any(EventLoop& loop,
                       const Address& to,
                       const Connection::Limits& limits,
                       Connection::Events events,
                       const TlsPtr& tls);

// A listening socket that accepts incoming connections.
class TcpListener {
 public:
  using Accepted = std::function<void(ConnectionPtr)>;
  using Failed = std::function<void(const std::string& why)>;

  // Listens at `at`.  Each new connection is passed to `accepted` with the given `limits`, and
  // Connection::start() has not been called on it yet.  If `tls` is set, the TLS handshake begins
  // when the connection is started, and in mode kRequire a peer without TLS is disconnected.  The
  // error names the address and says what to do.
  static tl::expected<std::unique_ptr<TcpListener>, std::string> open(
      EventLoop& loop,
      const Address& at,
      const Connection::Limits& limits,
      Accepted accepted,
      TlsPtr tls = nullptr);

  virtual ~TcpListener() = default;

  // Returns the port that the socket listens on, which the kernel chose if port 0 was requested.
  virtual std::uint16_t port() const = 0;

  // Sets a callback for when accepting fails, for example for lack of descriptors or memory.
  // Accepting is then retried.
  virtual void tell_failures(Failed failed) = 0;
};

}  // namespace holdfast::real
