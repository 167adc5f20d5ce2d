#include "tools/testing/posix/kernel/files/unix_socket_calls.h"

#include <sys/syscall.h>
#include <sys/un.h>

namespace holdfast::posix {
namespace {

constexpr std::size_t kFamilyBytes = sizeof(sa_family_t);

// Returns a path, or an abstract name with the zero byte that begins it, or nullopt for an invalid
// address.
std::optional<std::string> unix_name_of(const void* address, socklen_t size) {
  const auto* const own = static_cast<const sockaddr_un*>(address);
  if (size < kFamilyBytes || size > sizeof(sockaddr_un) || own->sun_family != AF_UNIX)
    return std::nullopt;
  const std::string name(own->sun_path, size - kFamilyBytes);
  return name.starts_with('\0') ? name : name.substr(0, name.find('\0'));
}

}  // namespace

long UnixSocketCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  if (call.number == SYS_socket && int{a[0]} == AF_UNIX) {
    const UnixSocket::Found made = create(a[1], a[2]);
    return made ? descriptors_.add(*made, a[1]) : made.error();
  }
  if (call.number == SYS_socketpair)
    return int{a[0]} == AF_UNIX ? create_pair(a[1], a[2], a[3]) : -EOPNOTSUPP;
  const Socket socket = descriptors_.find<UnixSocket>(a[0]);
  if (!socket) return kNotModelled;
  switch (call.number) {
    case SYS_bind:
      return bind(socket, a[1], a[2]);
    case SYS_listen:
      if (socket->kind == SOCK_DGRAM) return -EOPNOTSUPP;
      if (socket->address.size() == kFamilyBytes || !socket->peer_address.empty()) return -EINVAL;
      socket->is_listening = true;
      socket->backlog = unsigned{a[1]};
      socket->credentials = socket->own_credentials();
      return 0;
    case SYS_accept:
      return accept(*socket, a[1], a[2], 0);
    case SYS_accept4:
      return accept(*socket, a[1], a[2], a[3]);
    case SYS_connect:
      return connect(socket, a[1], a[2]);
    case SYS_shutdown:
      return socket->shut_down(a[1]);
    case SYS_setsockopt:
    case SYS_getsockopt: {
      const long result = answer_about_options(*socket, call);
      return result == kNotModelled ? threads_.decline(call, ENOPROTOOPT) : result;
    }
    case SYS_getsockname:
      return store_address(socket->address, a[1], a[2]);
    case SYS_getpeername:
      if (socket->peer_address.empty()) return -ENOTCONN;
      return store_address(socket->peer_address, a[1], a[2]);
    default:
      return kNotModelled;
  }
}

UnixSocket::Found UnixSocketCalls::create(int type, int protocol) {
  const int kind = type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (protocol != 0 && protocol != PF_UNIX) return tl::unexpected(-EPROTONOSUPPORT);
  if (kind != SOCK_STREAM && kind != SOCK_DGRAM && kind != SOCK_SEQPACKET)
    return tl::unexpected(-ESOCKTNOSUPPORT);
  return std::make_shared<UnixSocket>(threads_, descriptors_, finder_, kind);
}

long UnixSocketCalls::create_pair(int type, int protocol, int* results) {
  const UnixSocket::Found first = create(type, protocol);
  if (!first) return first.error();
  const Socket second = *create(type, protocol);
  (*first)->point_at(second);
  second->point_at(*first);
  return descriptors_.add_pair({*first, second}, type, results);
}

long UnixSocketCalls::bind(const Socket& socket, const void* address, socklen_t size) {
  std::optional<std::string> name = unix_name_of(address, size);
  if (!name || socket->address.size() > kFamilyBytes) return -EINVAL;
  if (name->empty()) name = '\0' + fmt::format("{:05x}", ++names_chosen_);
  if (name->starts_with('\0')) {
    if (!by_name_[*name].expired()) return -EADDRINUSE;
    by_name_[*name] = socket;
  } else {
    const Paths::Found file = names_.make_node({name->c_str()}, S_IFSOCK | 0777);
    if (!file) return file.error() == -EEXIST ? -EADDRINUSE : file.error();
    by_file_[(*file)->number()] = socket;
    *name += '\0';
  }
  socket->address += *name;
  return 0;
}

UnixSocket::Found UnixSocketCalls::find(const void* address, socklen_t size) {
  const std::optional<std::string> name = unix_name_of(address, size);
  if (!name || name->empty()) return tl::unexpected(-EINVAL);
  const bool is_abstract = name->starts_with('\0');
  const Paths::Found file = is_abstract ? Paths::Found() : paths_.find({name->c_str()});
  if (!file) return tl::unexpected(file.error());
  const Socket socket = (is_abstract ? by_name_[*name] : by_file_[(*file)->number()]).lock();
  return socket ? UnixSocket::Found(socket) : tl::unexpected(-ECONNREFUSED);
}

long UnixSocketCalls::accept(UnixSocket& socket, void* address, socklen_t* size, int flags) {
  if (socket.kind == SOCK_DGRAM) return -EOPNOTSUPP;
  if (!socket.is_listening) return -EINVAL;
  if (descriptors_.lowest_free() < 0) return -EMFILE;
  if (socket.queue.empty() && !descriptors_.await(socket, POLLIN)) return -EAGAIN;
  // Only shutdown() ends the wait without a connection.
  if (socket.queue.empty()) return -EINVAL;
  const Socket accepted = socket.queue.front();
  const long descriptor = descriptors_.add(accepted, flags);
  if (descriptor < 0) return descriptor;
  socket.queue.pop_front();
  accepted->is_queued = false;
  store_address(accepted->peer_address, address, size);
  return descriptor;
}

long UnixSocketCalls::connect(const Socket& socket, const void* address, socklen_t size) {
  UnixSocket::Found found = find(address, size);
  if (!found) return found.error();
  if ((*found)->kind != socket->kind) return -EPROTOTYPE;
  if (socket->kind == SOCK_DGRAM) {
    socket->point_at(*found);
    return 0;
  }
  if (!(*found)->is_listening) return -ECONNREFUSED;
  if (socket->is_listening) return -EINVAL;
  if (!socket->peer_address.empty()) return -EISCONN;
  // The wait holds no strong reference to the listener, so that another thread can close it.
  const std::weak_ptr<UnixSocket> wanted = std::exchange(*found, nullptr);
  const auto can_go_on = [&] {
    const Socket open = wanted.lock();
    return !open || open->queue.size() <= open->backlog;
  };
  if (!can_go_on() && !descriptors_.await(*socket, POLLOUT, can_go_on)) return -EAGAIN;
  const Socket listener = wanted.lock();
  if (!listener) return -ECONNREFUSED;
  const Socket accepted = listener->queue.emplace_back(*create(socket->kind, 0));
  ++listener->arrivals;
  accepted->is_queued = true;
  accepted->address = listener->address;
  accepted->credentials = listener->credentials;
  accepted->options = listener->options;
  socket->credentials = socket->own_credentials();
  socket->point_at(accepted);
  accepted->point_at(socket);
  return 0;
}

long UnixSocketCalls::answer_about_options(UnixSocket& socket, const SystemCall& call) {
  if (call.number == SYS_setsockopt) {
    const long result = socket.options.set(call);
    socket.options.apply_timeouts(socket);
    return result;
  }
  const auto [level, name] = option_of(call);
  if (level == SOL_SOCKET && name == SO_PEERCRED)
    return store_option(call, bytes_of(socket.peer_credentials));
  if (level == SOL_SOCKET && name == SO_ACCEPTCONN)
    return store_option(call, bytes_of(socket.is_listening ? 1 : 0));
  if (level == SOL_SOCKET && name == SO_ERROR)
    return store_option(call, bytes_of(std::exchange(socket.error, 0)));
  return socket.options.get(call);
}

}  // namespace holdfast::posix
