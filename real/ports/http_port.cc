// This file implements the HTTP server, and is the only one that uses the library Boost.Beast.

#include "real/ports/http_port.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <limits>
#include <list>
#include <optional>
#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include "real/ports/tcp_acceptor.h"

namespace holdfast::real {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;
using boost::system::error_code;

class AsioHttpPort;

// The server polls at this interval for an answer that is not ready yet.
constexpr std::chrono::milliseconds kAskAgain(10);
constexpr std::size_t kDrainBytes = 16 << 10;

// Returns true if the peer sent bytes that are not HTTP, as opposed to just closing the connection.
bool is_malformed_request(const error_code& error) {
  return error.category() == make_error_code(http::error::bad_method).category() &&
         error != http::error::end_of_stream && error != http::error::partial_message;
}

// Formats the date as in RFC 9110, 5.6.7.  The names of days and months do not come from
// strftime(), where they depend on the program's locale.
std::string http_date() {
  const std::time_t now = std::time(nullptr);
  std::tm date{};
  ::gmtime_r(&now, &date);
  constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  const auto name = [](std::string_view names, int number) {
    return std::string(names.substr(3 * static_cast<std::size_t>(number), 3));
  };
  const auto digits = [&date](const char* format) {
    char text[32];
    return std::string(text, std::strftime(text, sizeof(text), format, &date));
  };
  return name(kDays, date.tm_wday) + digits(", %d ") + name(kMonths, date.tm_mon) +
         digits(" %Y %H:%M:%S GMT");
}

// One HTTP connection.  Its pending operations keep it alive.
class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(tcp::socket socket, AsioHttpPort& port)
      : stream_(std::move(socket)),
        pause_(stream_.get_executor()),
        port_(&port) {}

  void read();

  // Closes the connection, and detaches it from the port, so that pending callbacks do nothing.
  void close() {
    port_ = nullptr;
    stream_.close();
    pause_.cancel();
  }

  // Returns true unless the connection is answering a request.
  bool is_idle() const { return idle_; }

 private:
  void on_read(const error_code& error);
  void await(HttpAnswer first, Instant since);
  void write(HttpAnswer answer);
  void on_written(const error_code& error, bool keep_alive);
  void drain();
  void end();

  beast::tcp_stream stream_;
  asio::steady_timer pause_;
  AsioHttpPort* port_;
  bool idle_ = true;
  beast::flat_buffer buffer_;
  std::optional<http::request_parser<http::empty_body>> parser_;
  http::response<http::string_body> response_;
};

class AsioHttpPort final : public HttpPort {
 public:
  AsioHttpPort(Limits limits, Answer answer)
      : limits_(std::move(limits)),
        answer_(std::move(answer)) {}

  ~AsioHttpPort() override {
    acceptor_ = nullptr;
    for (const auto& exchange : exchanges_)
      exchange->close();
  }

  // Returns the error text, or an empty string on success.
  std::string listen(EventLoop& loop, const Address& at) {
    auto acceptor =
        TcpAcceptor::open(loop, at, [this](tcp::socket socket) { take(std::move(socket)); });
    if (!acceptor) return acceptor.error();
    acceptor_ = std::move(*acceptor);
    return {};
  }

  std::uint16_t port() const override { return acceptor_->port(); }

  void tell_failures(std::function<void(const std::string& why)> failed) override {
    acceptor_->tell_failures(std::move(failed));
  }

  const Limits& limits() const { return limits_; }

  HttpAnswer answer(std::string_view path) const { return answer_(path); }

  std::uint64_t refused() const override { return refused_; }

  void tell_refusals(Refused refused) override { tell_ = std::move(refused); }

  void refuse(const tcp::socket& socket, const std::string& why) {
    ++refused_;
    error_code gone;
    const tcp::endpoint from = socket.remote_endpoint(gone);
    if (!gone && tell_) tell_({from.address().to_string(), from.port()}, why);
  }

  void drop(const Exchange& exchange) {
    exchanges_.remove_if([&](const auto& each) { return each.get() == &exchange; });
  }

 private:
  void take(tcp::socket socket) {
    if (exchanges_.size() >= limits_.connections_max) {
      // At the limit, make_room() closes an older, idle connection, or else the new one is dropped
      // below.  refuse() only counts and logs one refusal, which covers either case.
      refuse(socket, "too many connections");
      make_room();
    }
    if (exchanges_.size() >= limits_.connections_max) return;
    exchanges_.push_back(std::make_shared<Exchange>(std::move(socket), *this));
    exchanges_.back()->read();
  }

  void make_room() {
    for (auto at = exchanges_.begin(); at != exchanges_.end(); ++at) {
      if (!(*at)->is_idle()) continue;
      (*at)->close();
      exchanges_.erase(at);
      return;
    }
  }

  Limits limits_;
  Answer answer_;
  std::uint64_t refused_ = 0;
  Refused tell_;
  // The connections are ordered by age, the oldest first.
  std::list<std::shared_ptr<Exchange>> exchanges_;
  std::unique_ptr<TcpAcceptor> acceptor_;
};

void Exchange::read() {
  parser_.emplace();
  parser_->header_limit(static_cast<std::uint32_t>(port_->limits().header_bytes_max));
  // The server never parses a body, so its declared size must not cause an error.
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());
  stream_.expires_after(std::chrono::nanoseconds(port_->limits().patience.ns()));
  http::async_read_header(
      stream_,
      buffer_,
      *parser_,
      [self = shared_from_this()](const error_code& error, std::size_t) { self->on_read(error); });
}

void Exchange::on_read(const error_code& error) {
  if (port_ == nullptr) return;
  if (error && error != http::error::header_limit) {
    if (is_malformed_request(error)) port_->refuse(stream_.socket(), "not an HTTP request");
    return end();
  }
  idle_ = false;
  if (error) {
    return write({.status = 431,
                  .body = "the header of the request is larger than " +
                          std::to_string(port_->limits().header_bytes_max) +
                          " bytes; send fewer cookies, or a shorter path\n"});
  }
  const auto& request = parser_->get();
  const std::string_view target(request.target().data(), request.target().size());
  if (request.method() != http::verb::get && request.method() != http::verb::head) {
    port_->refuse(stream_.socket(), "only GET and HEAD are supported");
    return write({.status = 405, .body = "only GET and HEAD are supported\n"});
  }
  await(port_->answer(target.substr(0, target.find('?'))), monotonic_now());
}

void Exchange::await(HttpAnswer first, Instant since) {
  if (port_ == nullptr) return;
  const auto& request = parser_->get();
  if (!first.instead) return write(std::move(first));
  const std::string_view target(request.target().data(), request.target().size());
  const std::size_t mark = target.find('?');
  const std::string_view query = mark == std::string_view::npos ? "" : target.substr(mark + 1);
  if (auto answer = first.instead(query, monotonic_now() - since)) return write(std::move(*answer));
  pause_.expires_after(kAskAgain);
  pause_.async_wait([self = shared_from_this(), first = std::move(first), since](
                        const error_code&) mutable { self->await(std::move(first), since); });
}

void Exchange::write(HttpAnswer answer) {
  const auto& request = parser_->get();
  // The connection is not kept if a body is unread, which would be parsed as the next request.
  const bool keep_alive = parser_->is_done() && request.keep_alive();
  response_ =
      http::response<http::string_body>(http::int_to_status(answer.status), request.version());
  response_.set(http::field::content_type, answer.content_type);
  response_.set(http::field::date, http_date());
  response_.set(http::field::cache_control, "no-store");
  const auto origin = request[http::field::origin];
  const auto is_origin = [&](const std::string& reader) { return beast::iequals(reader, origin); };
  const std::vector<std::string>& origins = port_->limits().origins;
  if (std::ranges::count(origins, "*") != 0) {
    response_.set(http::field::access_control_allow_origin, "*");
  } else if (std::ranges::any_of(answer.readers, is_origin) ||
             std::ranges::any_of(origins, is_origin)) {
    response_.set(http::field::access_control_allow_origin, origin);
  }
  if (answer.status == 405) response_.set(http::field::allow, "GET, HEAD");
  response_.keep_alive(keep_alive);
  response_.body() = std::move(answer.body);
  response_.prepare_payload();
  // The body is cleared only now, because HEAD must report the same Content-Length as GET.
  if (request.method() == http::verb::head) response_.body().clear();
  stream_.expires_after(std::chrono::nanoseconds(port_->limits().patience.ns()));
  http::async_write(stream_,
                    response_,
                    [self = shared_from_this(), keep_alive](const error_code& wrong, std::size_t) {
                      self->on_written(wrong, keep_alive);
                    });
}

void Exchange::on_written(const error_code& error, bool keep_alive) {
  if (port_ == nullptr) return;
  if (error || (!keep_alive && parser_->is_done())) return end();
  idle_ = true;
  if (keep_alive) return read();
  error_code ignored;
  stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
  drain();
}

// Reads and discards the rest of the request, because closing with unread bytes resets the
// connection, and the client may lose the answer.  The answer's deadline also limits this loop.
void Exchange::drain() {
  buffer_.clear();
  stream_.async_read_some(buffer_.prepare(kDrainBytes),
                          [self = shared_from_this()](const error_code& error, std::size_t) {
                            if (self->port_ == nullptr) return;
                            error ? self->end() : self->drain();
                          });
}

void Exchange::end() {
  error_code ignored;
  stream_.socket().shutdown(tcp::socket::shutdown_both, ignored);
  AsioHttpPort* const port = std::exchange(port_, nullptr);
  port->drop(*this);
}

}  // namespace

tl::expected<std::unique_ptr<HttpPort>, std::string> HttpPort::open(EventLoop& loop,
                                                                    const Address& at,
                                                                    const Limits& limits,
                                                                    Answer answer) {
  auto port = std::make_unique<AsioHttpPort>(limits, std::move(answer));
  if (auto wrong = port->listen(loop, at); !wrong.empty()) return tl::unexpected(std::move(wrong));
  return port;
}

}  // namespace holdfast::real
