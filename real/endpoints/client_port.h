#pragma once

// The TCP port at which clients connect.  It combines a listening socket with a ClientConnections
// object, which serves the accepted connections.

#include <cstddef>
#include <memory>
#include <string>

#include "protocol/server/client_connections.h"

#include "real/ports/connection.h"

namespace holdfast::real {

// The address and the TLS settings of the port.  The other fields are described in
// ClientConnectionsOptions (protocol/server/client_connections.h).
struct ClientPortOptions {
  Address address;
  Hello hello;
  Connection::Limits limits = ClientConnectionsOptions().limits;
  // If set, clients connect with TLS.
  TlsPtr tls;
  Duration hello_deadline = ClientConnectionsOptions().hello_deadline;
  std::size_t strangers_max = ClientConnectionsOptions().pending_max;
  std::size_t connections_max = ClientConnectionsOptions().connections_max;
  std::size_t requests_max = ClientConnectionsOptions().requests_max;
  std::size_t read_memory_bytes = ClientConnectionsOptions().read_memory_bytes;
  std::function<bool()> are_entries_moving = ClientConnectionsOptions().are_entries_moving;
};

class ClientPort : public ClientConnections {
 public:
  // `loop` and `journal` must outlive the port.
  ClientPort(EventLoop& loop, Journal& journal, ClientPortOptions options, Handle handle);

  // Starts to listen.  The error tells the operator what to do.
  tl::expected<void, std::string> open();

  // These two close the listening socket, and then call the function of ClientConnections with the
  // same name.
  void wind_down();
  void close();

 private:
  EventLoop& event_loop_;
  const ClientPortOptions socket_options_;
  std::unique_ptr<TcpListener> listener_;
};

}  // namespace holdfast::real
