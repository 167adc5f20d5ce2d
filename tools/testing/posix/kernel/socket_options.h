#pragma once

// The options of a socket.  All can be set and read back, but only those that have a constant here
// have an effect.

#include <map>
#include <string>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

class SocketOptions {
 public:
  // An option is identified by its level and its name.
  using Option = std::pair<int, int>;

  static constexpr Option kKeepalive{SOL_SOCKET, SO_KEEPALIVE};
  static constexpr Option kKeepIdle{IPPROTO_TCP, TCP_KEEPIDLE};
  static constexpr Option kUserTimeout{IPPROTO_TCP, TCP_USER_TIMEOUT};
  static constexpr Option kReuseAddress{SOL_SOCKET, SO_REUSEADDR};
  static constexpr Option kLinger{SOL_SOCKET, SO_LINGER};
  static constexpr Option kReadTimeout{SOL_SOCKET, SO_RCVTIMEO};
  static constexpr Option kWriteTimeout{SOL_SOCKET, SO_SNDTIMEO};
  static constexpr Option kPassCredentials{SOL_SOCKET, SO_PASSCRED};

  // `family` is AF_INET or AF_UNIX.
  SocketOptions(int family, int type);

  // These answer setsockopt() and getsockopt().  They return kNotModelled for an unknown option.
  long set(const SystemCall& call);
  long get(const SystemCall& call) const;

  template <typename Value = int>
  Value value_of(Option option) const {
    return from_bytes<Value>(values_.at(option));
  }

  bool has(Option option) const { return value_of(option) != 0; }

  void apply_timeouts(Description& socket) const;

 private:
  int family_;
  int type_;
  std::map<Option, std::string> values_;
};

// Returns the option that a call of setsockopt() or getsockopt() names.
inline SocketOptions::Option option_of(const SystemCall& call) {
  return {int{call.arguments[1]}, int{call.arguments[2]}};
}

// Stores the result of a call of getsockopt(), and returns 0.
long store_option(const SystemCall& call, const std::string& value);

// Stores as much of a socket's address as fits, and its whole size, unless `to` is null.  Returns
// 0.
long store_address(const std::string& address, void* to, socklen_t* size);

}  // namespace holdfast::posix
