#include "tools/testing/posix/kernel/socket_calls.h"

#include <algorithm>
#include <cstring>

#include <arpa/inet.h>
#include <sys/syscall.h>

#include "scenarios/subjects/definition/history_text.h"
#include "tools/testing/posix/kernel/socket_options.h"

namespace holdfast::posix {
namespace {

sockaddr_in address_of(Endpoint endpoint) {
  return {AF_INET, htons(static_cast<std::uint16_t>(endpoint.port)), {htonl(endpoint.address)}};
}

Endpoint endpoint_of(const sockaddr_in& address) {
  return {ntohl(address.sin_addr.s_addr), ntohs(address.sin_port)};
}

}  // namespace

struct SocketCalls::Socket final : Description, std::enable_shared_from_this<Socket> {
  Socket(Threads& its_threads, Tcp& its_tcp) : threads(its_threads), tcp(its_tcp) {}

  ~Socket() override {
    if (listener != nullptr) tcp.stop_listening(name);
    if (!connection) return;
    const auto how = options.value_of<linger>(SocketOptions::kLinger);
    how.l_onoff != 0 && how.l_linger == 0 ? tcp.reset(*connection, 0) : tcp.close(*connection);
  }

  long read(std::span<char> to) override {
    if (!connection) return -ENOTCONN;
    TcpConnection& c = *connection;
    if (c.incoming.empty()) {
      if (c.has_peer_ended || has_stopped_reading) return 0;
      return c.is_broken ? -take_error() : -EAGAIN;
    }
    const std::size_t got = c.incoming.copy(to.data(), to.size());
    threads.note("recv {}", testing::in_quotes({to.data(), std::min<std::size_t>(got, 1024)}));
    c.incoming.erase(0, got);
    tcp.update(c);
    return static_cast<long>(got);
  }

  long write(std::string_view bytes) override {
    if (connection && connection->error != 0) return -take_error();
    if (!connection || connection->is_broken || connection->is_shut_down) return -EPIPE;
    TcpConnection& c = *connection;
    if (bytes.empty()) return 0;
    if ((events() & POLLOUT) == 0) return -EAGAIN;
    bytes = bytes.substr(0, c.capacity - c.outgoing.size());
    // One write in eight is short, because Linux may lack memory at any time.  A blocking call
    // sends the rest in another segment.
    if (threads.draw() % 8 == 0) {
      bytes = bytes.substr(0, 1 + threads.draw() % bytes.size());
      ++c.departures;
    }
    c.outgoing += bytes;
    c.written += bytes.size();
    tcp.update(c);
    return std::ssize(bytes);
  }

  std::string_view unread() const override {
    return connection ? connection->incoming : std::string_view();
  }

  unsigned events() const override {
    if (listener != nullptr) return listener->queue.empty() ? 0 : POLLIN;
    if (!connection) return POLLOUT | POLLHUP;
    const TcpConnection& c = *connection;
    if (c.is_broken) return POLLIN | POLLOUT | POLLHUP | POLLRDHUP | (c.error != 0 ? POLLERR : 0);
    unsigned all = c.incoming.empty() ? 0 : POLLIN;
    if (c.has_peer_ended || has_stopped_reading)
      all |= POLLIN | POLLRDHUP | (c.is_shut_down ? POLLHUP : 0);
    if (c.is_shut_down || (c.is_established() && c.outgoing.size() < c.capacity)) all |= POLLOUT;
    return all;
  }

  std::uint64_t wake_ups(unsigned wanted) const override {
    if (listener != nullptr) return listener->arrivals;
    return connection
               ? connection->arrivals + ((wanted & POLLOUT) != 0 ? connection->departures : 0)
               : 0;
  }

  mode_t type() const override { return S_IFSOCK; }

  std::size_t unsent() const override { return connection ? connection->outgoing.size() : 0; }

  bool shares_port() const { return options.has(SocketOptions::kReuseAddress); }

  int take_error() const {
    const int error = connection ? std::exchange(connection->error, 0) : 0;
    if (error != 0)
      threads.note(
          "socket_error {} with {}", ::strerrorname_np(error), to_string(connection->peer));
    return error;
  }

  void attach(std::shared_ptr<TcpConnection> its_connection) {
    connection = std::move(its_connection);
    name = connection->local;
    apply_options();
  }

  long shut_down(int how) {
    if (std::exchange(listener, nullptr) != nullptr) {
      tcp.stop_listening(name);
      return 0;
    }
    if (!connection || connection->is_broken) return -ENOTCONN;
    if (how != SHUT_WR) has_stopped_reading = true;
    if (how != SHUT_RD) connection->is_shut_down = true;
    ++connection->arrivals;
    tcp.update(*connection);
    return 0;
  }

  long answer_about_options(const SystemCall& call) {
    if (call.number == SYS_setsockopt) {
      const long result = options.set(call);
      if (result == 0) apply_options();
      return result;
    }
    const auto [level, option] = option_of(call);
    if (level == SOL_SOCKET && option == SO_ACCEPTCONN)
      return store_option(call, bytes_of(listener != nullptr ? 1 : 0));
    if (level == SOL_SOCKET && option == SO_ERROR)
      return store_option(call, bytes_of(take_error()));
    if (level == IPPROTO_TCP && option == TCP_INFO)
      return store_option(call, bytes_of(tcp_info{state()}));
    return options.get(call);
  }

  std::uint8_t state() const {
    if (listener != nullptr) return TCP_LISTEN;
    if (!connection || connection->is_broken) return TCP_CLOSE;
    if (!connection->is_established()) return TCP_SYN_SENT;
    if (connection->is_shut_down) return connection->has_peer_ended ? TCP_CLOSE : TCP_FIN_WAIT2;
    return connection->has_peer_ended ? TCP_CLOSE_WAIT : TCP_ESTABLISHED;
  }

  void apply_options() {
    options.apply_timeouts(*this);
    if (!connection) return;
    const Duration idle =
        Duration::seconds(std::clamp(options.value_of(SocketOptions::kKeepIdle), 1, 32767));
    const auto patience = options.value_of<unsigned>(SocketOptions::kUserTimeout);
    connection->keepalive = options.has(SocketOptions::kKeepalive) ? idle : Duration::max();
    connection->patience = patience != 0 ? Duration::milliseconds(patience) : Duration::max();
    connection->shares_port = shares_port();
    tcp.update(*connection);
  }

  Threads& threads;
  Tcp& tcp;
  Endpoint name;
  // The address before connect(), which the socket gets back if that call fails.
  std::uint32_t chosen_address = 0;
  SocketOptions options{AF_INET, SOCK_STREAM};
  TcpListener* listener = nullptr;
  std::shared_ptr<TcpConnection> connection;
  // This is true once connect() or accept() has told the program that the socket is connected.
  bool is_connected = false;
  bool has_stopped_reading = false;
};

long SocketCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  const auto socket = descriptors_.find<Socket>(a[0]);
  const long invalid = descriptors_.find(a[0]) ? -ENOTSOCK : -EBADF;
  switch (call.number) {
    case SYS_socket:
      return create(call);
    case SYS_bind:
      return socket ? bind(*socket, a[1]) : invalid;
    case SYS_listen:
      return socket ? listen(*socket, a[1]) : invalid;
    case SYS_accept:
      return socket ? accept(*socket, a[1], a[2], 0) : invalid;
    case SYS_accept4:
      return socket ? accept(*socket, a[1], a[2], a[3]) : invalid;
    case SYS_connect:
      return socket ? connect(*socket, a[1]) : invalid;
    case SYS_shutdown:
      return socket ? socket->shut_down(a[1]) : invalid;
    case SYS_setsockopt:
    case SYS_getsockopt: {
      const long result = socket ? socket->answer_about_options(call) : invalid;
      // An option that is not modelled is refused, as an older Linux would refuse an unknown one.
      return result == kNotModelled ? threads_.decline(call, ENOPROTOOPT) : result;
    }
    case SYS_getsockname:
      return socket ? store_address(bytes_of(address_of(socket->name)), a[1], a[2]) : invalid;
    case SYS_getpeername: {
      if (!socket) return invalid;
      const TcpConnection* const c = socket->connection.get();
      if (c == nullptr || !c->is_established() || c->is_broken) return -ENOTCONN;
      return store_address(bytes_of(address_of(c->peer)), a[1], a[2]);
    }
    default:
      return kNotModelled;
  }
}

long SocketCalls::create(const SystemCall& call) {
  const int family = call.arguments[0];
  const int type = call.arguments[1];
  // The only network is IPv4.  Other families are refused, as on a Linux that
  // was built without them, or in a sandbox that forbids them.
  if (family != AF_INET) return threads_.decline(call, EAFNOSUPPORT);
  // Only TCP is modelled.  UDP gets an error instead of failing the run, because libraries try it
  // when they sort addresses, and can do without it.
  if ((type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM)
    return threads_.decline(call, EPROTONOSUPPORT);
  return descriptors_.add(std::make_shared<Socket>(threads_, tcp_), type);
}

void SocketCalls::choose_port(Socket& socket) {
  if (socket.name.port == 0) socket.name.port = 40'000 + ports_chosen_++ % 20'000;
}

long SocketCalls::bind(Socket& socket, const sockaddr_in* address) {
  if (address->sin_family != AF_INET) return -EAFNOSUPPORT;
  if (socket.name.port != 0) return -EINVAL;
  const Endpoint own = endpoint_of(*address);
  if (own.address != 0 && !own.is_loopback() && own.machine() != self_.value) return -EADDRNOTAVAIL;
  const bool shares_listener = socket.options.has({SOL_SOCKET, SO_REUSEPORT});
  if (tcp_.listener_for(own) != nullptr) return shares_listener ? kNotModelled : -EADDRINUSE;
  const bool shares_port = socket.shares_port() || shares_listener;
  std::erase_if(bound_, [](const auto& each) { return each.expired(); });
  const auto is_in_the_way = [&](const std::weak_ptr<Socket>& each) {
    const std::shared_ptr<Socket> other = each.lock();
    return other->name.overlaps(own) && !(shares_port && (other->shares_port() || shares_listener));
  };
  if (own.port != 0 &&
      (std::ranges::any_of(bound_, is_in_the_way) || tcp_.is_in_use(own, shares_port)))
    return -EADDRINUSE;
  socket.name = own;
  choose_port(socket);
  bound_.push_back(socket.weak_from_this());
  return 0;
}

long SocketCalls::listen(Socket& socket, unsigned backlog) {
  if (socket.connection) return -EINVAL;
  choose_port(socket);
  if (socket.listener == nullptr) socket.listener = tcp_.listen(socket.name);
  if (socket.listener == nullptr) return -EADDRINUSE;
  socket.listener->backlog = backlog;
  socket.listener->shares_port = socket.shares_port();
  return 0;
}

long SocketCalls::accept(Socket& socket, sockaddr* address, socklen_t* size, int flags) {
  // Without a free descriptor, Linux does not wait, and leaves the connection in the queue.
  if (descriptors_.lowest_free() < 0) return -EMFILE;
  if (socket.listener != nullptr && socket.listener->queue.empty() &&
      !descriptors_.await(socket, POLLIN))
    return -EAGAIN;
  if (socket.listener == nullptr) return -EINVAL;
  const auto accepted = std::make_shared<Socket>(threads_, tcp_);
  const long descriptor = descriptors_.add(accepted, flags);
  if (descriptor < 0) return descriptor;
  accepted->options = socket.options;
  accepted->is_connected = true;
  accepted->attach(socket.listener->queue.front());
  socket.listener->queue.pop_front();
  threads_.rekey(accepted->connection->key);
  store_address(bytes_of(address_of(accepted->connection->peer)), address, size);
  return descriptor;
}

long SocketCalls::connect(Socket& socket, const sockaddr_in* address) {
  if (address->sin_family != AF_INET) return -EAFNOSUPPORT;
  if (socket.is_connected || socket.listener != nullptr) return -EISCONN;
  const bool begins = !socket.connection;
  if (begins) {
    Endpoint peer = endpoint_of(*address);
    if (peer.address == 0) peer.address = INADDR_LOOPBACK;
    if (!peer.is_loopback() && (peer.machine() < 1 || peer.machine() > machines_))
      return -ENETUNREACH;
    if (socket.name.is_loopback() && !peer.is_loopback() && peer.machine() != self_.value)
      return -EINVAL;
    choose_port(socket);
    Endpoint own = socket.name;
    if (own.address == 0)
      own.address = peer.is_loopback() ? INADDR_LOOPBACK : Endpoint::kNetwork + self_.value;
    socket.chosen_address = socket.name.address;
    socket.attach(tcp_.connect(own, peer));
  }
  if (socket.events() == 0 && !descriptors_.await(socket, POLLOUT))
    return begins ? -EINPROGRESS : -EALREADY;
  socket.is_connected = socket.connection && socket.connection->is_established();
  if (socket.is_connected) return 0;
  const int error = socket.take_error();
  socket.connection.reset();
  socket.name.address = socket.chosen_address;
  return error != 0 ? -error : -ECONNABORTED;
}

}  // namespace holdfast::posix
