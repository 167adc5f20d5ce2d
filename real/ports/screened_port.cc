#include "real/ports/screened_port.h"

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>
#include <vector>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/stat.h>

#include "real/ports/silence.h"
#include "real/ports/tcp_acceptor.h"

namespace holdfast::real {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

class AsioScreenedPort;

// A socket that was handed to the library behind this port, such as gRPC, which will close it.  Its
// inode identifies it, because the kernel reuses descriptors at once, but not inodes.
struct HandedOver {
  int descriptor;
  ino_t inode;

  static ino_t inode_of(int descriptor) {
    struct stat found {};

    return ::fstat(descriptor, &found) == 0 ? found.st_ino : 0;
  }

  bool is_closed() const { return inode_of(descriptor) != inode; }
};

// A connection that has not yet sent the greeting, the fixed first bytes of the port's protocol.
// Its pending operations keep it alive.
class Caller : public std::enable_shared_from_this<Caller> {
 public:
  Caller(tcp::socket socket, Address from, AsioScreenedPort& port)
      : socket_(std::move(socket)),
        late_(socket_.get_executor()),
        from_(std::move(from)),
        port_(&port) {}

  void begin();

  void close() {
    port_ = nullptr;
    late_.cancel();
    error_code ignored;
    socket_.close(ignored);
  }

  const Address& from() const { return from_; }

 private:
  void read();
  void on_read(const error_code& error, std::size_t bytes);

  tcp::socket socket_;
  asio::steady_timer late_;
  const Address from_;
  AsioScreenedPort* port_;
  // This buffer receives the peer's first bytes, and is as long as the longer of the two byte
  // sequences that the port accepts.  Its first `read_` bytes have arrived.
  std::string text_;
  std::size_t read_ = 0;
};

class AsioScreenedPort final : public ScreenedPort {
 public:
  AsioScreenedPort(Limits limits, Events events)
      : limits_(std::move(limits)),
        events_(std::move(events)) {}

  ~AsioScreenedPort() override {
    acceptor_ = nullptr;
    for (const auto& caller : callers_)
      caller->close();
  }

  // Returns the error text, or an empty string on success.
  std::string listen(EventLoop& loop, const Address& at) {
    auto acceptor =
        TcpAcceptor::open(loop, at, [this](tcp::socket socket) { accept(std::move(socket)); });
    if (!acceptor) return acceptor.error();
    acceptor_ = std::move(*acceptor);
    acceptor_->tell_failures(events_.failed);
    return {};
  }

  std::uint16_t port() const override { return acceptor_->port(); }

  const Limits& limits() const { return limits_; }

  void refuse(Caller& caller, const std::string& sort, const std::string& why) {
    events_.refused(caller.from(), sort, why);
    drop(caller);
  }

  void take(Caller& caller, tcp::socket& socket, std::string_view read) {
    if (!has_room()) return refuse(caller, "crowd", "too many connections");
    error_code error;
    socket.set_option(tcp::no_delay(true), error);
    socket.non_blocking(true, error);
    enable_keepalive(socket.native_handle());
    const int descriptor = socket.release(error);
    if (!error) {
      handed_over_.push_back({descriptor, HandedOver::inode_of(descriptor)});
      events_.taken(descriptor, read, caller.from());
    }
    drop(caller);
  }

 private:
  bool has_room() {
    if (handed_over_.size() < limits_.taken_max) return true;
    std::erase_if(handed_over_, [](const HandedOver& each) { return each.is_closed(); });
    return handed_over_.size() < limits_.taken_max;
  }

  void accept(tcp::socket socket) {
    error_code gone;
    const tcp::endpoint from = socket.remote_endpoint(gone);
    if (gone) return;
    if (callers_.size() >= limits_.waiting_max) {
      refuse(*callers_.front(), "crowd", "too many silent connections: the oldest was closed");
    }
    callers_.push_back(std::make_shared<Caller>(
        std::move(socket), Address{from.address().to_string(), from.port()}, *this));
    callers_.back()->begin();
  }

  void drop(Caller& caller) {
    callers_.remove_if([&caller](const auto& each) {
      if (each.get() != &caller) return false;
      each->close();
      return true;
    });
  }

  const Limits limits_;
  const Events events_;
  // The callers are ordered by age, the oldest first.
  std::list<std::shared_ptr<Caller>> callers_;
  // These sockets were handed to the library behind this port, such as gRPC, which may already have
  // closed some of them.
  std::vector<HandedOver> handed_over_;
  std::unique_ptr<TcpAcceptor> acceptor_;
};

void Caller::begin() {
  text_.resize(std::max(port_->limits().greeting.size(), port_->limits().other_greeting.size()));
  late_.expires_after(std::chrono::nanoseconds(port_->limits().patience.ns()));
  late_.async_wait([self = shared_from_this()](const error_code& cancelled) {
    if (cancelled || self->port_ == nullptr) return;
    self->port_->refuse(*self, "silence", "it sent no request in time");
  });
  read();
}

void Caller::read() {
  socket_.async_read_some(asio::buffer(text_.data() + read_, text_.size() - read_),
                          [self = shared_from_this()](const error_code& error, std::size_t bytes) {
                            if (self->port_ != nullptr) self->on_read(error, bytes);
                          });
}

void Caller::on_read(const error_code& error, std::size_t bytes) {
  if (error) return port_->refuse(*this, "silence", "it disconnected: " + error.message());
  read_ += bytes;
  const std::string_view came(text_.data(), read_);
  const ScreenedPort::Limits& limits = port_->limits();
  const std::string& greeting =
      limits.other_greeting.starts_with(came.front()) ? limits.other_greeting : limits.greeting;
  if (!greeting.starts_with(came.substr(0, greeting.size()))) {
    return port_->refuse(*this, "garbage", "it uses another protocol");
  }
  if (read_ < greeting.size()) return read();
  port_->take(*this, socket_, came);
}

}  // namespace

tl::expected<std::unique_ptr<ScreenedPort>, std::string> ScreenedPort::open(EventLoop& loop,
                                                                            const Address& at,
                                                                            Limits limits,
                                                                            Events events) {
  auto port = std::make_unique<AsioScreenedPort>(std::move(limits), std::move(events));
  if (auto wrong = port->listen(loop, at); !wrong.empty()) return tl::unexpected(std::move(wrong));
  return port;
}

}  // namespace holdfast::real
