#pragma once

// The calls that make, name and connect Unix sockets.  A socket's path is a file on the simulated
// disk, so it outlives a crash, as on Linux.

#include <map>

#include "tools/testing/posix/kernel/files/name_calls.h"
#include "tools/testing/posix/kernel/unix_socket.h"

namespace holdfast::posix {

class UnixSocketCalls {
 public:
  UnixSocketCalls(Threads& threads, Descriptors& descriptors, Paths& paths, NameCalls& names)
      : threads_(threads),
        descriptors_(descriptors),
        paths_(paths),
        names_(names) {}

  long answer(const SystemCall& call);

 private:
  using Socket = std::shared_ptr<UnixSocket>;

  UnixSocket::Found create(int type, int protocol);
  long create_pair(int type, int protocol, int* results);
  long bind(const Socket& socket, const void* address, socklen_t size);
  long accept(UnixSocket& socket, void* address, socklen_t* size, int flags);
  long connect(const Socket& socket, const void* address, socklen_t size);
  long answer_about_options(UnixSocket& socket, const SystemCall& call);
  UnixSocket::Found find(const void* address, socklen_t size);

  Threads& threads_;
  Descriptors& descriptors_;
  Paths& paths_;
  NameCalls& names_;
  const UnixSocket::Finder finder_ = [this](const void* address, socklen_t size) {
    return find(address, size);
  };
  // The bound sockets, by the number of their file, or by their abstract name.
  std::map<std::int64_t, std::weak_ptr<UnixSocket>> by_file_;
  std::map<std::string, std::weak_ptr<UnixSocket>> by_name_;
  unsigned names_chosen_ = 0;
};

}  // namespace holdfast::posix
