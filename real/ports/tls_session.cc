#include "real/ports/tls_session.h"

#include <algorithm>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "protocol/env/check.h"

#include "real/wire/tls.h"

namespace holdfast::real {

TlsSession::TlsSession(ssl_st* session, std::uint64_t records_per_key)
    : session_(session, ::SSL_free),
      records_per_key_(records_per_key) {
  BIO* const bio = ::BIO_new(way());
  HOLDFAST_CHECK(bio != nullptr);
  ::BIO_set_data(bio, this);
  ::BIO_set_init(bio, 1);
  ::SSL_set_bio(session, bio, bio);
}

TlsSession::~TlsSession() = default;

std::int64_t TlsSession::peer_expires() const {
  return seconds_of(::X509_get0_notAfter(::SSL_get0_peer_certificate(session_.get()))).value_or(0);
}

const bio_method_st* TlsSession::way() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made =
        ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
    HOLDFAST_CHECK(made != nullptr);
    ::BIO_meth_set_read(made, on_read);
    ::BIO_meth_set_write(made, on_write);
    ::BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

int TlsSession::on_read(bio_st* bio, char* into, int bytes) {
  std::string_view& incoming = static_cast<TlsSession*>(::BIO_get_data(bio))->incoming_;
  ::BIO_clear_retry_flags(bio);
  if (incoming.empty()) {
    ::BIO_set_retry_read(bio);
    return -1;
  }
  const std::size_t part = incoming.copy(into, static_cast<std::size_t>(bytes));
  incoming.remove_prefix(part);
  return static_cast<int>(part);
}

int TlsSession::on_write(bio_st* bio, const char* from, int bytes) {
  static_cast<TlsSession*>(::BIO_get_data(bio))
      ->outgoing_.append(from, static_cast<std::size_t>(bytes));
  return bytes;
}

tl::expected<std::string_view, std::string> TlsSession::open(std::string_view sealed,
                                                             std::span<char> into) {
  HOLDFAST_REQUIRE(into.size() >= sealed.size() + kRecordBytes);
  ::ERR_clear_error();
  incoming_ = sealed;
  std::size_t bytes = 0;
  // SSL_read() also performs the handshake, if that is not complete yet.
  while (true) {
    const int got =
        ::SSL_read(session_.get(), into.data() + bytes, static_cast<int>(into.size() - bytes));
    if (got > 0) {
      bytes += static_cast<std::size_t>(got);
      continue;
    }
    const int why = ::SSL_get_error(session_.get(), got);
    // The peer has sent close_notify, so further bytes are dropped.  The TCP connection ends next.
    if (why == SSL_ERROR_ZERO_RETURN) incoming_ = {};
    if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_ZERO_RETURN) {
      return tl::unexpected(last_tls_error());
    }
    HOLDFAST_CHECK(incoming_.empty());
    return std::string_view(into.data(), bytes);
  }
}

bool TlsSession::established() const {
  return ::SSL_is_init_finished(session_.get()) != 0;
}

tl::expected<void, std::string> TlsSession::seal(std::string_view bytes) {
  HOLDFAST_REQUIRE(established());
  ::ERR_clear_error();
  // The reserved space includes 1 % and 64 bytes for what encryption adds, which is less than 1 %
  // of a full TLS record.
  outgoing_.reserve(outgoing_.size() + bytes.size() + bytes.size() / 100 + 64);
  while (!bytes.empty()) {
    const int part = static_cast<int>(std::min(bytes.size(), kRecordBytes));
    renew_key_if_due(session_.get(), records_per_key_);
    const int sealed = ::SSL_write(session_.get(), bytes.data(), part);
    if (sealed <= 0) return tl::unexpected(last_tls_error());
    bytes.remove_prefix(static_cast<std::size_t>(sealed));
  }
  return {};
}

}  // namespace holdfast::real
