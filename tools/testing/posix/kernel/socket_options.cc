#include "tools/testing/posix/kernel/socket_options.h"

namespace holdfast::posix {

SocketOptions::SocketOptions(int family, int type) : family_(family), type_(type) {
  const std::string off = bytes_of(0);
  const std::string buffer = bytes_of(family == AF_UNIX ? 208 << 10 : 4096);
  values_ = {{kLinger, bytes_of(linger{})},
             {kReadTimeout, bytes_of(timeval{})},
             {kWriteTimeout, bytes_of(timeval{})},
             {{SOL_SOCKET, SO_SNDBUF}, buffer},
             {{SOL_SOCKET, SO_RCVBUF}, buffer}};
  for (const int name : {SO_KEEPALIVE,
                         SO_REUSEADDR,
                         SO_REUSEPORT,
                         SO_BROADCAST,
                         SO_OOBINLINE,
                         SO_PRIORITY,
                         SO_DONTROUTE,
                         SO_BUSY_POLL,
                         SO_INCOMING_CPU})
    values_[{SOL_SOCKET, name}] = off;
  if (family == AF_UNIX) {
    values_[kPassCredentials] = off;
    return;
  }
  for (const int name : {TCP_NODELAY,
                         TCP_CORK,
                         TCP_QUICKACK,
                         TCP_USER_TIMEOUT,
                         TCP_DEFER_ACCEPT,
                         TCP_NOTSENT_LOWAT,
                         TCP_FASTOPEN,
                         TCP_WINDOW_CLAMP})
    values_[{IPPROTO_TCP, name}] = off;
  values_.insert({{kKeepIdle, bytes_of(7200)},
                  {{IPPROTO_TCP, TCP_KEEPINTVL}, bytes_of(75)},
                  {{IPPROTO_TCP, TCP_KEEPCNT}, bytes_of(9)},
                  {{IPPROTO_TCP, TCP_MAXSEG}, bytes_of(536)},
                  {{IPPROTO_TCP, TCP_SYNCNT}, bytes_of(6)},
                  {{IPPROTO_TCP, TCP_LINGER2}, bytes_of(60)},
                  {{IPPROTO_IP, IP_TTL}, bytes_of(64)},
                  {{IPPROTO_IP, IP_TOS}, off},
                  {{IPPROTO_IP, IP_MTU_DISCOVER}, bytes_of(IP_PMTUDISC_WANT)},
                  {{IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT}, off}});
}

long SocketOptions::set(const SystemCall& call) {
  if (family_ == AF_UNIX && option_of(call).first != SOL_SOCKET) return -EOPNOTSUPP;
  const auto found = values_.find(option_of(call));
  if (found == values_.end()) return kNotModelled;
  if (socklen_t{call.arguments[4]} < found->second.size()) return -EINVAL;
  found->second.assign(static_cast<const char*>(call.arguments[3]), found->second.size());
  return 0;
}

long SocketOptions::get(const SystemCall& call) const {
  const Option option = option_of(call);
  if (family_ == AF_UNIX && option.first != SOL_SOCKET) return -EOPNOTSUPP;
  if (option == Option{SOL_SOCKET, SO_TYPE}) return store_option(call, bytes_of(type_));
  if (option == Option{SOL_SOCKET, SO_DOMAIN}) return store_option(call, bytes_of(family_));
  if (option == Option{SOL_SOCKET, SO_PROTOCOL})
    return store_option(call, bytes_of(family_ == AF_UNIX ? 0 : int{IPPROTO_TCP}));
  if (option == Option{IPPROTO_IP, IP_OPTIONS}) return store_option(call, "");
  const auto found = values_.find(option);
  return found == values_.end() ? kNotModelled : store_option(call, found->second);
}

void SocketOptions::apply_timeouts(Description& socket) const {
  const auto timeout_of = [this](Option option) {
    const auto time = value_of<timeval>(option);
    return duration_of(&time) == Duration() ? Duration::max() : duration_of(&time);
  };
  socket.read_timeout = timeout_of(kReadTimeout);
  socket.write_timeout = timeout_of(kWriteTimeout);
}

long store_option(const SystemCall& call, const std::string& value) {
  socklen_t& size = *static_cast<socklen_t*>(call.arguments[4]);
  size = static_cast<socklen_t>(value.copy(call.arguments[3], size));
  return 0;
}

long store_address(const std::string& address, void* to, socklen_t* size) {
  if (to == nullptr) return 0;
  address.copy(static_cast<char*>(to), *size);
  *size = static_cast<socklen_t>(address.size());
  return 0;
}

}  // namespace holdfast::posix
