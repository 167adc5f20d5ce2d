#pragma once

// The client library: blocking calls with deadlines.
//
//   const auto client = Client::open("client.toml");
//   const auto position = (*client)->append("an entry", Duration::seconds(5));
//
// A Client belongs to one thread.  In the child of a fork(), it makes connections and keys of its
// own.

#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "protocol/client/cluster_client.h"

#include "real/client/client_socket.h"
#include "real/wire/tls.h"

namespace holdfast::real {

// Reads the configuration file that the cluster's members and the command-line tool `holdfast` also
// use (docs/reference/configuration.md), or the one in a folder.  The error lists every mistake in
// the parts that a client needs, one per line: "FILE:LINE: KEY: TEXT".
tl::expected<ClientOptions, std::string> load_client_options(const std::string& file);

// A ClusterClient on real sockets.  Its methods are documented in protocol/client/cluster_client.h.
class Client : public ClusterClient {
 public:
  explicit Client(ClientOptions options);

  // Reads `file` with load_client_options().  Does not connect yet.
  static tl::expected<std::unique_ptr<Client>, std::string> open(const std::string& file);
};

}  // namespace holdfast::real
