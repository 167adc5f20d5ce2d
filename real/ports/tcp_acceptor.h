#pragma once

// Accepts TCP connections as Boost.Asio sockets.  It is for the other files of this folder that use
// Asio.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/ip/tcp.hpp>
#include <tl/expected.hpp>

#include "protocol/link/address.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

class TcpAcceptor {
 public:
  using Accepted = std::function<void(boost::asio::ip::tcp::socket)>;
  using Failed = std::function<void(const std::string& why)>;

  // Resolves `at` and listens at the first of its addresses that can be bound.  The error names the
  // address and says what to do.
  static tl::expected<std::unique_ptr<TcpAcceptor>, std::string> open(EventLoop& loop,
                                                                      const Address& at,
                                                                      Accepted accepted);

  // Stops accepting connections.
  ~TcpAcceptor();

  TcpAcceptor(const TcpAcceptor&) = delete;
  TcpAcceptor& operator=(const TcpAcceptor&) = delete;

  std::uint16_t port() const;

  // Sets a callback for when accepting fails, for example for lack of descriptors or memory.
  // Accepting is then retried.
  void tell_failures(Failed failed);

 private:
  struct Shared;

  explicit TcpAcceptor(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

  std::shared_ptr<Shared> shared_;
};

}  // namespace holdfast::real
