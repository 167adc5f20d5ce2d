#include "real/client/client_socket.h"

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <span>
#include <utility>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/client/causes.h"
#include "protocol/client/codec.h"

#include "real/wire/certificates.h"
#include "real/wire/monotonic.h"
#include "real/wire/name_lookup.h"
#include "real/wire/system_text.h"
#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

// A client accepts answers up to this size.  The limit is generous, because the member already
// limits how many entries it puts into one answer.
constexpr std::size_t kAnswerBytesMax = std::size_t{1} << 30;

constexpr const char* kLate = "no answer in time";
constexpr const char* kClosed = "the other side closed the connection";

std::string tls_failure_text() {
  // A client that by mistake calls the port on which members talk to each other gets this alert.
  const unsigned long code = ::ERR_peek_last_error();
  const bool is_unknown =
      ::ERR_GET_LIB(code) == ERR_LIB_SSL && ::ERR_GET_REASON(code) == SSL_R_TLSV1_ALERT_UNKNOWN_CA;
  return "TLS: " + last_tls_error() +
         (is_unknown ? "; check that this is a client_address, and that "
                       "tls.client_authority there signed this certificate"
                     : "");
}

// Describes the errno value `code`.  EPROTO stands for a TLS error.
std::string failure_text(int code) {
  return code == EPROTO ? tls_failure_text() : system_text(code);
}

// Translates a failed OpenSSL call into the result and the errno that send() or recv() would give.
std::ptrdiff_t failed_call(SSL* session, int result) {
  switch (::SSL_get_error(session, result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      errno = EAGAIN;
      return -1;
    case SSL_ERROR_ZERO_RETURN:
      return 0;
    case SSL_ERROR_SYSCALL:
      return errno == 0 ? 0 : -1;
    default:
      errno = EPROTO;
      return -1;
  }
}

// The data of `output` is the Descriptor of the socket.
int write_without_signal(BIO* output, const char* bytes, int count) {
  ::BIO_clear_retry_flags(output);
  const int fd = static_cast<const Descriptor*>(::BIO_get_data(output))->get();
  const auto sent =
      static_cast<int>(::send(fd, bytes, static_cast<std::size_t>(count), MSG_NOSIGNAL));
  if (sent <= 0 && ::BIO_sock_should_retry(sent) != 0) ::BIO_set_retry_write(output);
  return sent;
}

// Returns a kind of OpenSSL's I/O (BIO) that only writes, and raises no signal.  OpenSSL's own
// raises SIGPIPE on a closed connection, which would kill the program.
const BIO_METHOD* output_without_signals() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = ::BIO_meth_new(BIO_TYPE_SOURCE_SINK, "output without signals");
    HOLDFAST_CHECK(made != nullptr);
    ::BIO_meth_set_write(made, write_without_signal);
    ::BIO_meth_set_ctrl(made,
                        [](BIO*, int what, long, void*) { return long{what == BIO_CTRL_FLUSH}; });
    return made;
  }();
  return method;
}

}  // namespace

void ClientSocket::EndSession::operator()(ssl_st* session) const {
  ::SSL_free(session);
}

ClientSocket::~ClientSocket() = default;

ClientSocket::Error ClientSocket::poll_until(short events, Instant deadline, bool& came) const {
  while (true) {
    const Duration left = std::max(deadline - monotonic_now(), Duration());
    pollfd entry{.fd = fd_.get(), .events = events, .revents = 0};
    const std::int64_t ms = std::min<std::int64_t>((left.ns() + 999'999) / 1'000'000, 60'000);
    const int ready = ::poll(&entry, 1, static_cast<int>(ms));
    came = ready > 0;
    if (came) return "";
    if (ready < 0 && errno != EINTR) return failure_text(errno);
    if (monotonic_now() >= deadline) return "";
  }
}

ClientSocket::Error ClientSocket::await(short events, Instant deadline) const {
  bool came = false;
  if (auto wrong = poll_until(events, deadline, came); !wrong.empty()) return wrong;
  return came ? "" : kLate;
}

ClientSocket::Error ClientSocket::wait(short events, Instant deadline) const {
  bool ignored = false;
  return poll_until(events, deadline, ignored);
}

ClientSocket::Error ClientSocket::connect(const SocketAddress& address, Instant deadline) {
  fd_.close();
  fd_ =
      Descriptor(::socket(address.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd_.is_open()) return failure_text(errno);
  const int on = 1;
  ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  const auto* const to = reinterpret_cast<const sockaddr*>(&address.bytes);
  if (::connect(fd_.get(), to, address.size) == 0) return "";
  if (errno != EINPROGRESS) return failure_text(errno);
  if (auto late = await(POLLOUT, deadline); !late.empty()) return late;
  int code = 0;
  socklen_t size = sizeof(code);
  ::getsockopt(fd_.get(), SOL_SOCKET, SO_ERROR, &code, &size);
  return code == 0 ? "" : failure_text(code);
}

ClientSocket::Error ClientSocket::connect(const Address& to, Instant deadline) {
  const FoundAddresses found = look_up(to, deadline);
  Error last = found.error;
  auto left = static_cast<std::int64_t>(found.all.size());
  for (const SocketAddress& address : found.all) {
    // Each remaining address gets an equal share of the remaining time, so that one that does not
    // respond leaves time for the others.
    const Instant now = monotonic_now();
    last = connect(address, now + (deadline - now) / left--);
    if (last.empty()) break;
  }
  return last;
}

ClientSocket::Error ClientSocket::secure(const Tls& tls, Instant deadline) {
  secured_.reset(tls.new_session(Tls::Side::kCaller));
  BIO* const input = ::BIO_new_socket(fd_.get(), BIO_NOCLOSE);
  BIO* const output = ::BIO_new(output_without_signals());
  ::SSL_set_bio(secured_.get(), input, output);
  if (input == nullptr || output == nullptr) return tls_failure_text();
  ::BIO_set_data(output, &fd_);
  ::BIO_set_init(output, 1);
  // With read-ahead, OpenSSL reads a record's header and body in one system call.
  ::SSL_set_read_ahead(secured_.get(), 1);
  while (true) {
    const int done = ::SSL_do_handshake(secured_.get());
    if (done == 1) return "";
    const int why = ::SSL_get_error(secured_.get(), done);
    if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE) {
      return why == SSL_ERROR_SSL ? tls_failure_text()
                                  : "TLS: the other side closed the connection";
    }
    const short events = why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
    if (auto late = await(events, deadline); !late.empty()) return late;
  }
}

std::ptrdiff_t ClientSocket::write_bytes(std::string_view bytes) const {
  if (!secured_) return ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  constexpr std::size_t kMost = 1 << 20;
  renew_key_if_due(secured_.get());
  errno = 0;
  const int sent =
      ::SSL_write(secured_.get(), bytes.data(), static_cast<int>(std::min(bytes.size(), kMost)));
  return sent > 0 ? sent : failed_call(secured_.get(), sent);
}

std::ptrdiff_t ClientSocket::read_bytes() {
  if (!secured_) return ::recv(fd_.get(), buffer_.data(), buffer_.size(), 0);
  errno = 0;
  const int got = ::SSL_read(secured_.get(), buffer_.data(), static_cast<int>(buffer_.size()));
  return got > 0 ? got : failed_call(secured_.get(), got);
}

ClientSocket::Error ClientSocket::send_some(std::string_view& bytes) const {
  while (!bytes.empty()) {
    const std::ptrdiff_t sent = write_bytes(bytes);
    if (sent >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN) {
      return "";
    } else if (errno != EINTR) {
      return failure_text(errno);
    }
  }
  return "";
}

ClientSocket::Error ClientSocket::send(std::string_view bytes, Instant deadline) const {
  while (true) {
    if (auto wrong = send_some(bytes); !wrong.empty()) return wrong;
    if (bytes.empty()) return "";
    if (auto late = await(POLLOUT, deadline); !late.empty()) return late;
  }
}

ClientSocket::Error ClientSocket::send_frame(std::string_view body, Instant deadline) const {
  const auto header = frame_header(body.size());
  return send(std::string(header.data(), header.size()).append(body), deadline);
}

ClientSocket::Error ClientSocket::send_extended(std::string_view body,
                                                Instant deadline,
                                                const WaitExtension& extension) {
  const auto header = frame_header(body.size());
  const std::string bytes = std::string(header.data(), header.size()).append(body);
  for (std::string_view left = bytes;;) {
    if (auto wrong = send_some(left); !wrong.empty() || left.empty()) return wrong;
    const short events = early_ ? POLLOUT : POLLOUT | POLLIN;
    if (auto late = await(events, extension.end(deadline, heard_at_)); !late.empty()) return late;
    Frame frame;
    if (auto wrong = receive_some(frame); !wrong.empty()) return wrong;
    early_ = std::move(frame);
    if (monotonic_now() >= extension.end(deadline, heard_at_)) return kLate;
  }
}

ClientSocket::Error ClientSocket::receive_some(Frame& frame) {
  while (true) {
    frame = early_ ? std::exchange(early_, nullptr) : decoder_.next(arrived_);
    if (frame && *frame == kProgressFrame) continue;
    if (frame) return "";
    if (decoder_.refused()) return "the reply is not a holdfast frame";
    if (std::exchange(drained_, false)) return "";
    const std::ptrdiff_t got = read_bytes();
    if (got > 0) {
      heard_at_ = monotonic_now();
      arrived_ = std::string_view(buffer_.data(), static_cast<std::size_t>(got));
      drained_ =
          secured_ ? ::SSL_has_pending(secured_.get()) == 0 : arrived_.size() < buffer_.size();
    } else if (got == 0) {
      return kClosed;
    } else if (errno == EAGAIN) {
      return "";
    } else if (errno != EINTR) {
      return failure_text(errno);
    }
  }
}

ClientSocket::Error ClientSocket::receive_frame(Frame& frame, Instant deadline) {
  while (true) {
    if (auto wrong = receive_some(frame); !wrong.empty() || frame) return wrong;
    if (auto late = await(POLLIN, deadline); !late.empty()) return late;
  }
}

bool ClientSocket::is_readable() const {
  pollfd entry{.fd = fd_.get(), .events = POLLIN | POLLRDHUP, .revents = 0};
  return ::poll(&entry, 1, 0) != 0;
}

tl::expected<std::unique_ptr<ClientSocket>, Failed> ClientSocket::open(const Address& to,
                                                                       const Hello& hello,
                                                                       Instant deadline,
                                                                       const TlsPtr& tls) {
  const auto fail = [&to](ErrorKind kind, const std::string& why) {
    return tl::unexpected(Failed{.kind = kind, .text = to.text() + ": " + why});
  };
  std::unique_ptr<ClientSocket> socket(new ClientSocket());
  if (const auto wrong = socket->connect(to, deadline); !wrong.empty()) {
    return fail(ErrorKind::kUnreachable, wrong);
  }
  // Members refuse a certificate that has expired or is revoked, and a client refuses members of a
  // new authority.  The files may have been renewed since, and then it is worth another try.
  const CertificatesPtr used = tls != nullptr ? tls->certificates() : nullptr;
  const auto is_renewed = [&](const std::string& wrong) {
    if (tls == nullptr || wrong == kLate || !Tls::reload(std::span(&tls, 1))) return false;
    const CertificatesPtr now = tls->certificates();
    return now->hash_of_own() != used->hash_of_own() ||
           now->hash_of_authorities() != used->hash_of_authorities();
  };
  if (tls != nullptr) {
    if (tls->expires() < std::time(nullptr)) (void)Tls::reload(std::span(&tls, 1));
    if (const auto wrong = socket->secure(*tls, deadline); !wrong.empty()) {
      if (is_renewed(wrong)) return open(to, hello, deadline, tls);
      return fail(wrong == kLate ? ErrorKind::kUnreachable : ErrorKind::kRefused, wrong);
    }
  }
  if (const auto wrong = socket->send_frame(encode(hello), deadline); !wrong.empty()) {
    if (is_renewed(wrong)) return open(to, hello, deadline, tls);
    return fail(ErrorKind::kUnreachable, wrong);
  }
  Frame answer;
  if (const auto wrong = socket->receive_frame(answer, deadline); !wrong.empty()) {
    if (is_renewed(wrong)) return open(to, hello, deadline, tls);
    const bool may_want_tls = tls == nullptr && wrong == kClosed;
    return fail(ErrorKind::kUnreachable,
                may_want_tls ? wrong + "; if the cluster uses TLS, configure [tls]" : wrong);
  }
  const auto welcome = decode_welcome(*answer);
  if (!welcome) {
    return fail(ErrorKind::kRefused, "the server at this address is not a holdfast member");
  }
  if (const auto why = refusal_in(*welcome, hello); !why.empty()) {
    auto refused = fail(ErrorKind::kRefused, "refused: " + std::string(why));
    refused.value().cause = protocol_client::cause_of(welcome->verdict);
    return refused;
  }
  socket->frame_bytes_max_ = welcome->frame_bytes_max;
  socket->version_ = welcome->version;
  socket->heir_ = welcome->heir;
  socket->decoder_.set_frame_bytes_max(kAnswerBytesMax);
  return socket;
}

}  // namespace holdfast::real
