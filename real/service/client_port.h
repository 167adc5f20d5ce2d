#pragma once

// Where clients connect: a listening socket in front of a ClientConnections.

#include <cstddef>
#include <memory>
#include <string>

#include "protocol/service/client_connections.h"

#include "real/ports/connection.h"

namespace holdfast::real {

// As ClientConnectionsOptions, and where to listen.
struct ClientPortOptions {
  Address address;
  Hello hello;
  Connection::Limits limits = ClientConnectionsOptions().limits;
  // With it clients are listened to by TLS only.
  TlsPtr tls;
  Duration hello_deadline = ClientConnectionsOptions().hello_deadline;
  std::size_t strangers_max = ClientConnectionsOptions().strangers_max;
  std::size_t connections_max = ClientConnectionsOptions().connections_max;
  std::size_t requests_max = ClientConnectionsOptions().requests_max;
};

class ClientPort : public ClientConnections {
 public:
  // Everything given by reference outlives it.
  ClientPort(EventLoop& loop, Journal& journal, ClientPortOptions options, Handle handle);

  // The error says what to do.
  tl::expected<void, std::string> open();

  // As those of ClientConnections, and no more connections are taken.
  void wind_down();
  void close();

 private:
  EventLoop& event_loop_;
  const ClientPortOptions socket_options_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace holdfast::real
