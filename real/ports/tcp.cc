// This file implements connections over TCP.  No other file sends or receives their bytes with
// Asio.

#include <algorithm>
#include <chrono>
#include <cstring>
#include <ctime>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "protocol/env/check.h"

#include "real/ports/connection.h"
#include "real/ports/silence.h"
#include "real/ports/tcp_acceptor.h"
#include "real/ports/tls_session.h"
#include "real/wire/framing.h"
#include "real/wire/name_lookup.h"
#include "real/wire/os_random.h"

namespace holdfast::real {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// One system call sends about this many bytes.
constexpr std::size_t kGatherBytes = 256 << 10;
// Frames up to this size are copied into one buffer, which is cheaper than a buffer for each.
constexpr std::size_t kSmallBytes = 4 << 10;
// A queued frame takes at least this much memory in addition to its bytes.
constexpr std::size_t kFrameOverhead = 64;
// A TLS connection begins with this byte.  A plain connection begins with the length of its first
// message, the hello, and no hello is as short as 22 bytes.
constexpr char kTlsHandshake = 22;
constexpr std::chrono::seconds kLinger(1);
// If a name has several addresses, the next one is tried after this time without an answer.
constexpr std::chrono::seconds kAddressPatience(1);

// Errors are ignored, because they only cost speed or delay the detection of a dead peer.
void tune(tcp::socket& socket) {
  error_code ignored;
  socket.set_option(tcp::no_delay(true), ignored);
  socket.non_blocking(true, ignored);
  enable_keepalive(socket.native_handle());
}

std::vector<asio::const_buffer> after(std::vector<asio::const_buffer> buffers, std::size_t bytes) {
  for (asio::const_buffer& buffer : buffers) {
    const std::size_t gone = std::min(bytes, buffer.size());
    buffer += gone;
    bytes -= gone;
  }
  return buffers;
}

// The completion condition for async_write().  The default one sends only 64 KiB at a time, so the
// rest of a larger frame would wait for another turn of the loop.
std::size_t write_in_one_piece(const error_code& error, std::size_t) {
  return error ? 0 : kGatherBytes * 2;
}

class TcpConnection final : public Connection, public std::enable_shared_from_this<TcpConnection> {
 public:
  TcpConnection(EventLoop& loop, const Limits& limits, TlsPtr tls)
      : loop_(loop),
        socket_(loop.context()),
        tls_(std::move(tls)),
        limits_(limits),
        decoder_(limits.frame_bytes_max) {}

  TcpConnection(EventLoop& loop, tcp::socket socket, const Limits& limits, TlsPtr tls)
      : loop_(loop),
        socket_(std::move(socket)),
        tls_(std::move(tls)),
        limits_(limits),
        decoder_(limits.frame_bytes_max),
        // With TLS, no frame may be sent before the handshake.
        connected_(tls_ == nullptr) {
    error_code ignored;
    endpoint_ = socket_.remote_endpoint(ignored);
    tune(socket_);
  }

  // If the host name resolves to several addresses, `turn` selects the one that is tried first.
  void dial(const Address& to, Events events, std::uint64_t turn = 0) {
    events_ = std::make_shared<Events>(std::move(events));
    const std::weak_ptr<TcpConnection> weak = weak_from_this();
    lookup_ = std::make_unique<NameLookup>(to, [this, weak, turn](FoundAddresses found) {
      if (auto& all = found.all; !all.empty())
        std::rotate(
            all.begin(), all.begin() + static_cast<std::ptrdiff_t>(turn % all.size()), all.end());
      // Using `loop_` is safe, because the loop outlives the lookup, whose destructor waits for
      // this callback.
      loop_.post([weak, found = std::move(found)] {
        const auto self = weak.lock();
        if (self != nullptr && !self->closed_) self->connect(found);
      });
    });
  }

  void start(Events events) override {
    HOLDFAST_REQUIRE(!started_);
    events_ = std::make_shared<Events>(std::move(events));
    started_ = true;
    may_be_clear_ = tls_ != nullptr && tls_->mode() != TlsMode::kRequire;
    if (tls_ != nullptr && !may_be_clear_) secured_.emplace(tls_->new_session(Tls::Side::kCalled));
    read();
  }

  bool send(Frame frame) override {
    if (closed_ || finishing_) return false;
    const std::size_t cost = frame->size() + kFrameOverhead;
    if (!queue_.empty() && queued_bytes_ + cost > limits_.queue_bytes_max) return false;
    queued_bytes_ += cost;
    queue_.push_back(std::move(frame));
    schedule_flush();
    return true;
  }

  std::size_t queued_bytes() const override { return queued_bytes_; }

  void set_limits(const Limits& limits) override {
    limits_ = limits;
    decoder_.set_frame_bytes_max(limits.frame_bytes_max);
  }

  void pause_reading() override { paused_ = true; }

  void resume_reading() override {
    if (!std::exchange(paused_, false) || !started_ || closed_ || reading_) return;
    // Frames that have already arrived are delivered first, in a callback of their own.
    asio::post(socket_.get_executor(), [self = shared_from_this()] { self->deliver(); });
    reading_ = true;
  }

  void close() override {
    if (std::exchange(closed_, true)) return;
    events_.reset();
    queue_.clear();
    error_code ignored;
    lookup_.reset();
    socket_.close(ignored);
    linger_.reset();
    trying_.reset();
    attempt_timer_.reset();
  }

  void finish() override {
    if (closed_) return;
    finishing_ = true;
    events_.reset();
    resume_reading();
    schedule_flush();
  }

  std::string remote() const override { return Address{remote_host(), endpoint_.port()}.text(); }

  std::string remote_host() const override { return endpoint_.address().to_string(); }

  Peer peer() const override { return secured_ ? secured_->peer() : Peer(); }

 private:
  void fail(const error_code& error) {
    const std::string why =
        error == asio::error::eof ? "the other side closed the connection" : error.message();
    fail(secured_ && !connected_ ? "TLS: " + why : why);
  }

  void fail(const std::string& why) {
    if (closed_) return;
    const std::shared_ptr<Events> events = events_;
    close();
    if (events && events->closed) events->closed(why);
  }

  // A peer is classified as a member or a client only once.  If new certificates change its class,
  // or if its certificate has expired or is revoked, this function closes the connection, and
  // returns true.
  bool ends_as_outdated() {
    if (!secured_ || !connected_) return false;
    if (std::time(nullptr) > peer_expires_) {
      fail("TLS: the certificate of the other side has expired, on " + date_text(peer_expires_));
      return true;
    }
    const std::uint64_t changes = tls_->changes();
    if (std::exchange(tls_changes_, changes) == changes) return false;
    if (tls_->is_revoked_key(secured_->peer().key)) {
      fail("TLS: the certificate of the other side is revoked");
      return true;
    }
    if (!secured_->is_outdated_by(*tls_)) return false;
    fail("TLS: the new authorities change whether the other side is a member or a client");
    return true;
  }

  void connect(const FoundAddresses& found) {
    if (!found.error.empty()) return fail(found.error);
    std::vector<tcp::endpoint> endpoints;
    for (const SocketAddress& address : found.all) {
      tcp::endpoint& endpoint = endpoints.emplace_back();
      std::memcpy(endpoint.data(), &address.bytes, address.size);
      endpoint.resize(address.size);
    }
    connect_next(std::move(endpoints), 0, {});
  }

  void connect_next(std::vector<tcp::endpoint> endpoints,
                    std::size_t next,
                    const error_code& last) {
    if (next == endpoints.size()) return fail(last);
    error_code ignored;
    socket_.close(ignored);
    endpoint_ = endpoints[next];
    trying_ = next;
    if (next + 1 < endpoints.size()) start_attempt_timer();
    socket_.async_connect(endpoint_,
                          [self = shared_from_this(), endpoints = std::move(endpoints), next](
                              const error_code& error) {
                            if (self->closed_) return;
                            self->trying_.reset();
                            if (error) return self->connect_next(endpoints, next + 1, error);
                            self->on_connected();
                          });
  }

  // Closes the socket after kAddressPatience, which fails the pending connect, so that the next
  // address is tried.
  void start_attempt_timer() {
    attempt_timer_.emplace(socket_.get_executor(), kAddressPatience);
    attempt_timer_->async_wait([self = shared_from_this(), tried = trying_](const error_code&) {
      if (self->trying_ != tried) return;
      error_code ignored;
      self->socket_.close(ignored);
    });
  }

  void on_connected() {
    tune(socket_);
    if (tls_ != nullptr && tls_->mode() != TlsMode::kAllow) {
      secured_.emplace(tls_->new_session(Tls::Side::kCaller));
      if (open({}, loop_.read_buffer())) read();
      return;
    }
    read();
    become_established();
  }

  // Marks the connection as ready to carry frames.
  void become_established() {
    connected_ = true;
    schedule_flush();
    if (std::exchange(started_, true)) return;
    const std::shared_ptr<Events> events = events_;
    if (events && events->connected) events->connected();
  }

  void read() {
    if (closed_) return;
    reading_ = true;
    if (std::exchange(has_more_, false)) {
      return asio::post(socket_.get_executor(), [self = shared_from_this()] {
        if (!self->closed_) self->receive();
      });
    }
    socket_.async_wait(tcp::socket::wait_read,
                       [self = shared_from_this()](const error_code& error) {
                         if (self->closed_) return;
                         if (error) return self->fail(error);
                         self->receive();
                       });
  }

  // Decides between TLS and plain text by the peer's first byte, which in plain text is the length
  // of the first message.
  void choose_kind() {
    char first = 0;
    error_code error;
    socket_.receive(asio::buffer(&first, 1), tcp::socket::message_peek, error);
    if (error == asio::error::would_block) return read();
    if (error) return fail(error);
    may_be_clear_ = false;
    if (first == kTlsHandshake) {
      secured_.emplace(tls_->new_session(Tls::Side::kCalled));
    } else {
      become_established();
    }
    has_more_ = true;
    read();
  }

  // Reads into a buffer that all connections of the loop share, because most of them are idle.
  void receive() {
    if (may_be_clear_) return choose_kind();
    std::span<char> buffer = loop_.read_buffer();
    // With TLS, the buffer is split: its first part receives the encrypted bytes from the socket,
    // and its second part, `said`, receives the decrypted text.
    std::span<char> said;
    if (secured_) {
      const std::size_t sealed = (buffer.size() - TlsSession::kRecordBytes) / 2;
      said = buffer.subspan(sealed);
      buffer = buffer.first(sealed);
    }
    error_code error;
    const std::size_t bytes = socket_.receive(asio::buffer(buffer.data(), buffer.size()), 0, error);
    if (error == asio::error::would_block) return read();
    if (error) return fail(error);
    has_more_ = bytes == buffer.size();
    arrived_ = std::string_view(buffer.data(), bytes);
    if (secured_ && !open(arrived_, said)) return;
    if (!connected_) return read();
    deliver();
  }

  // Decrypts `sealed` into `into`, and points `arrived_` at the plain text.  Returns false if the
  // connection has ended.
  bool open(std::string_view sealed, std::span<char> into) {
    const auto said = secured_->open(sealed, into);
    // The session may have a handshake message or an alert to send.
    if (secured_->has_outgoing()) flush();
    if (closed_) return false;
    if (!said) {
      fail("TLS: " + said.error());
      return false;
    }
    arrived_ = *said;
    if (!connected_ && secured_->established()) {
      peer_expires_ = secured_->peer_expires();
      become_established();
    }
    return !closed_;
  }

  // Delivers the frames that have arrived, one by one, and then continues to read.
  void deliver() {
    reading_ = false;
    if (finishing_) return read();
    if (ends_as_outdated()) return;
    while (!closed_ && !finishing_ && !paused_) {
      const Frame frame = decoder_.next(arrived_);
      if (decoder_.refused()) {
        return fail("it announced a frame of " + std::to_string(decoder_.refused_bytes()) +
                    " bytes, more than the " + std::to_string(limits_.frame_bytes_max) +
                    " allowed");
      }
      // A handler may close the connection, so this copy keeps the handler alive until it returns.
      const std::shared_ptr<Events> events = events_;
      if (!frame) {
        if (events->partial && decoder_.has_part()) events->partial();
        return read();
      }
      if (events->frame) events->frame(frame);
    }
    if (finishing_) return read();
    // The undelivered bytes are copied, because other connections will overwrite the shared buffer.
    if (paused_) arrived_ = buffer_.assign(arrived_);
  }

  void schedule_flush() {
    if (!connected_ || writing_ || std::exchange(flush_scheduled_, true)) return;
    auto task = [self = shared_from_this()] {
      self->flush_scheduled_ = false;
      self->flush();
    };
    limits_.goes_first ? loop_.defer_first(std::move(task)) : loop_.defer(std::move(task));
  }

  void flush() {
    if (closed_ || writing_ || ends_as_outdated()) return;
    const bool may_send = connected_ && !queue_.empty();
    if (!may_send && !(secured_ && secured_->has_outgoing())) {
      if (finishing_ && connected_) end();
      return;
    }
    std::vector<asio::const_buffer> buffers;
    if (may_send) buffers = gather();
    if (secured_ && !seal(buffers)) return;
    const std::size_t sent = send_now(buffers);
    if (sent == asio::buffer_size(buffers)) return on_written({});
    writing_ = true;
    auto on_written = [self = shared_from_this()](const error_code& error, std::size_t) {
      self->on_written(error);
    };
    asio::async_write(socket_, after(buffers, sent), write_in_one_piece, std::move(on_written));
  }

  // Replaces `buffers` with their encrypted form.  Returns false if the connection has ended.
  bool seal(std::vector<asio::const_buffer>& buffers) {
    for (const asio::const_buffer& buffer : buffers) {
      const auto done = secured_->seal({static_cast<const char*>(buffer.data()), buffer.size()});
      if (!done) {
        fail("TLS: " + done.error());
        return false;
      }
    }
    sealed_ = secured_->take_outgoing();
    buffers = {asio::buffer(sealed_)};
    return true;
  }

  // Sends without waiting, and returns the number of bytes sent.  The kernel nearly always takes
  // all of them, which saves an asynchronous write.  An error recurs at the next attempt.
  std::size_t send_now(const std::vector<asio::const_buffer>& buffers) {
    error_code ignored;
    // Sending one buffer is cheaper for the kernel than sending a list with one buffer.
    return buffers.size() == 1 ? socket_.send(buffers.front(), 0, ignored)
                               : socket_.send(buffers, 0, ignored);
  }

  // Asio passes at most 16 buffers to one system call, so small frames are copied into one buffer.
  std::vector<asio::const_buffer> gather() {
    // Each element has the body of a large frame, and the offset in `small_` at which it belongs.
    std::vector<std::pair<std::size_t, const std::string*>> large;
    small_.clear();
    std::size_t bytes = 0;
    while (!queue_.empty() && bytes < kGatherBytes) {
      const Frame& frame = in_flight_.emplace_back(std::move(queue_.front()));
      queue_.pop_front();
      bytes += frame->size() + kFrameHeaderBytes;
      const auto header = frame_header(frame->size());
      small_.append(header.data(), header.size());
      if (frame->size() <= kSmallBytes) {
        small_.append(*frame);
      } else {
        large.emplace_back(small_.size(), frame.get());
      }
    }
    std::vector<asio::const_buffer> buffers;
    std::size_t from = 0;
    for (const auto& [upto, body] : large) {
      buffers.push_back(asio::buffer(small_.data() + from, upto - from));
      buffers.push_back(asio::buffer(*body));
      from = upto;
    }
    buffers.push_back(asio::buffer(small_.data() + from, small_.size() - from));
    return buffers;
  }

  void on_written(const error_code& error) {
    writing_ = false;
    for (const Frame& frame : in_flight_)
      queued_bytes_ -= frame->size() + kFrameOverhead;
    in_flight_.clear();
    sealed_ = {};
    if (closed_) return;
    if (error) return fail(error);
    flush();
  }

  // Gives the peer a moment to close first.  Closing now, with unread bytes, would reset the
  // connection, and the peer could lose data that it has not read yet.
  void end() {
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
    linger_.emplace(socket_.get_executor(), kLinger);
    linger_->async_wait([self = shared_from_this()](const error_code&) { self->close(); });
  }

  EventLoop& loop_;
  std::unique_ptr<NameLookup> lookup_;
  tcp::socket socket_;
  TlsPtr tls_;
  // Tls::changes() counts the changes of certificates.  This is its value at or before the time
  // when the peer's certificate was last classified as a member's or a client's.
  std::uint64_t tls_changes_ = tls_ == nullptr ? 0 : tls_->changes();
  // The session exists once the TLS handshake has begun.
  std::optional<TlsSession> secured_;
  // In Unix seconds.  It is known once the handshake is complete.
  std::int64_t peer_expires_ = 0;
  tcp::endpoint endpoint_;
  Limits limits_;
  // The handlers are null after close() or finish().
  std::shared_ptr<Events> events_;
  FrameDecoder decoder_;
  // This is true for an accepted connection that may be TLS or plain text, until its first byte
  // arrives.
  bool may_be_clear_ = false;
  bool connected_ = false;
  bool started_ = false;
  bool closed_ = false;
  bool finishing_ = false;

  std::optional<asio::steady_timer> linger_;
  // `trying_` is the index of the address being dialled.  The timer limits each attempt but the
  // last.
  std::optional<std::size_t> trying_;
  std::optional<asio::steady_timer> attempt_timer_;

  // This buffer owns the bytes that were not yet delivered when reading was paused.
  std::string buffer_;
  // These bytes have been received but not yet delivered as frames.
  std::string_view arrived_;
  // This is true if the kernel probably holds more received bytes.  The next read then begins
  // without waiting for the socket to become readable.
  bool has_more_ = false;
  bool reading_ = false;
  bool paused_ = false;

  std::deque<Frame> queue_;
  // This is the total size of the frames that wait to be sent or are being sent, including
  // kFrameOverhead for each.
  std::size_t queued_bytes_ = 0;
  bool flush_scheduled_ = false;
  bool writing_ = false;
  std::vector<Frame> in_flight_;
  // This buffer holds the headers of the frames in flight, and the bodies of the small ones.
  std::string small_;
  // With TLS, this buffer holds the encrypted form of all frames in flight.
  std::string sealed_;
};

class AsioListener final : public TcpListener {
 public:
  explicit AsioListener(std::unique_ptr<TcpAcceptor> acceptor) : acceptor_(std::move(acceptor)) {}

  std::uint16_t port() const override { return acceptor_->port(); }

  void tell_failures(Failed failed) override { acceptor_->tell_failures(std::move(failed)); }

 private:
  std::unique_ptr<TcpAcceptor> acceptor_;
};

}  // namespace

ConnectionPtr dial(EventLoop& loop,
                   const Address& to,
                   const Connection::Limits& limits,
                   Connection::Events events,
                   const TlsPtr& tls) {
  auto connection = std::make_shared<TcpConnection>(loop, limits, tls);
  connection->dial(to, std::move(events));
  return connection;
}

ConnectionPtr dial_any(EventLoop& loop,
                       const Address& to,
                       const Connection::Limits& limits,
                       Connection::Events events,
                       const TlsPtr& tls) {
  auto connection = std::make_shared<TcpConnection>(loop, limits, tls);
  connection->dial(to, std::move(events), OsRandom().draw(RandomStream::kPeerChoice));
  return connection;
}

tl::expected<std::unique_ptr<TcpListener>, std::string> TcpListener::open(
    EventLoop& loop,
    const Address& at,
    const Connection::Limits& limits,
    Accepted accepted,
    TlsPtr tls) {
  auto acceptor = TcpAcceptor::open(
      loop,
      at,
      [&loop, limits, accepted = std::move(accepted), tls = std::move(tls)](tcp::socket socket) {
        accepted(std::make_shared<TcpConnection>(loop, std::move(socket), limits, tls));
      });
  if (!acceptor) return tl::unexpected(std::move(acceptor.error()));
  return std::make_unique<AsioListener>(std::move(*acceptor));
}

}  // namespace holdfast::real
