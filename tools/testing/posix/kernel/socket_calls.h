#pragma once

// The calls about TCP sockets.  Machine N has the address 192.0.2.N, and no IPv6.

#include <netinet/in.h>

#include "tools/testing/posix/kernel/descriptors.h"
#include "tools/testing/posix/kernel/tcp.h"

namespace holdfast::posix {

class SocketCalls {
 public:
  SocketCalls(Threads& threads, Descriptors& descriptors, Tcp& tcp, NodeId self, int machines)
      : threads_(threads),
        descriptors_(descriptors),
        tcp_(tcp),
        self_(self),
        machines_(machines) {}

  long answer(const SystemCall& call);

 private:
  struct Socket;

  long create(const SystemCall& call);
  long bind(Socket& socket, const sockaddr_in* address);
  long listen(Socket& socket, unsigned backlog);
  long accept(Socket& socket, sockaddr* address, socklen_t* size, int flags);
  long connect(Socket& socket, const sockaddr_in* address);
  void choose_port(Socket& socket);

  Threads& threads_;
  Descriptors& descriptors_;
  Tcp& tcp_;
  const NodeId self_;
  const int machines_;
  unsigned ports_chosen_ = 0;
  std::vector<std::weak_ptr<Socket>> bound_;
};

}  // namespace holdfast::posix
