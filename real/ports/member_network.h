#pragma once

// The production network between members.

#include <memory>
#include <string>
#include <vector>

#include "protocol/link/mesh.h"

#include "real/ports/connection.h"

namespace holdfast::real {

// A Mesh (the manager of the connections between members) whose connections use TCP, with or
// without TLS.
class MemberNetwork final : public Mesh {
 public:
  // The arguments passed by reference must outlive this object.
  MemberNetwork(EventLoop& loop,
                Random& random,
                Journal& journal,
                NetworkOptions options,
                Callbacks callbacks);

  // Starts listening and connecting to the other members.  The error says what to do.
  tl::expected<void, std::string> open();

  // Stops listening and closes all connections.
  void close();

  // Declares that `name` stands for several machines, any of which may be called.
  void add_seed(const Address& name) { seeds_.push_back(name); }

 private:
  std::vector<Address> seeds_;
  EventLoop& event_loop_;
  Journal& warnings_;
  std::unique_ptr<TcpListener> listener_;
};

}  // namespace holdfast::real
