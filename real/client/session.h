#pragma once

// A low-level client that talks to a single member, without retries or redirects.

#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/client/messages.h"
#include "protocol/link/address.h"
#include "protocol/link/hello.h"

#include "real/client/client_socket.h"

namespace holdfast::real {

// One connection to one member's client port, with one request at a time.  Its calls block.  Use it
// on one thread only.
class Session {
 public:
  // Connects to `to`.  The arguments and errors are those of ClientSocket::open().
  static tl::expected<std::unique_ptr<Session>, Failed> open(const Address& to,
                                                             const Hello& hello,
                                                             Instant deadline,
                                                             const TlsPtr& tls = nullptr);

  ~Session();

  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Returns false if the member has closed the connection, so that no more requests should be sent.
  bool is_alive() const;

  // Fills in the id and the timeout of `request`, sends it and waits for the reply.  The error
  // kTooLarge means that the request exceeds the member's frame limit and was not sent.  The error
  // kBroken means that the request may have been carried out, and that the session can no longer be
  // used.
  tl::expected<Response, Failed> call(Request request, Instant deadline);

 private:
  explicit Session(std::unique_ptr<ClientSocket> socket);

  std::unique_ptr<ClientSocket> socket_;
  std::uint64_t last_id_ = 0;
};

}  // namespace holdfast::real
