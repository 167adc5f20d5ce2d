#pragma once

// Connections by TCP, with or without TLS.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"

#include "real/ports/event_loop.h"
#include "real/wire/tls.h"

namespace holdfast::real {

// Calls `to`.  `connected` or `closed` follows.  With `tls`, unless its mode is kAllow,
// `connected` comes after its handshake.
ConnectionPtr dial(EventLoop& loop,
                   const Address& to,
                   const Connection::Limits& limits,
                   Connection::Events events,
                   const TlsPtr& tls = nullptr);

// Takes calls.
class Listener {
 public:
  using Accepted = std::function<void(ConnectionPtr)>;
  using Failed = std::function<void(const std::string& why)>;

  // Connections come with `limits`, and not yet started.  With `tls` they begin with its handshake
  // then; in mode kRequire a caller that does not take part in it is gone.  The error names the
  // address and says what to do.
  static tl::expected<std::unique_ptr<Listener>, std::string> open(EventLoop& loop,
                                                                   const Address& at,
                                                                   const Connection::Limits& limits,
                                                                   Accepted accepted,
                                                                   TlsPtr tls = nullptr);

  virtual ~Listener() = default;

  // The one it was given, unless that was 0.
  virtual std::uint16_t port() const = 0;

  // Is told of calls that could not be taken, for want of descriptors or memory.  They are tried
  // again.
  virtual void tell_failures(Failed failed) = 0;
};

}  // namespace holdfast::real
