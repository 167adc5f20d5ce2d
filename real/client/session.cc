#include "real/client/session.h"

#include <utility>

#include "real/wire/monotonic.h"

namespace holdfast::real {

Session::Session(std::unique_ptr<ClientSocket> socket) : socket_(std::move(socket)) {}

Session::~Session() = default;

tl::expected<std::unique_ptr<Session>, Failed> Session::open(const Address& to,
                                                             const Hello& hello,
                                                             Instant deadline,
                                                             const TlsPtr& tls) {
  auto socket = ClientSocket::open(to, hello, deadline, tls);
  if (!socket) return tl::unexpected(socket.error());
  return std::unique_ptr<Session>(new Session(std::move(*socket)));
}

// The member sends nothing between requests, so a readable socket means that the connection has
// ended.
bool Session::is_alive() const {
  return !socket_->is_readable();
}

tl::expected<Response, Failed> Session::call(Request request, Instant deadline) {
  request.id = ++last_id_;
  return exchange(*socket_, std::move(request), monotonic_now(), deadline);
}

}  // namespace holdfast::real
