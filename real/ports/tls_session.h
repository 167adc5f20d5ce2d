#pragma once

// One end of a TLS connection, without any I/O: the owner passes in the bytes that it receives, and
// sends the bytes that the session produces.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <tl/expected.hpp>

#include "real/wire/tls_care.h"

struct bio_st;
struct bio_method_st;

namespace holdfast::real {

class TlsSession {
 public:
  // The maximum amount of plain text in one TLS record.
  static constexpr std::size_t kRecordBytes = 16 << 10;

  // Takes ownership of `session`, which comes from Tls::new_session().
  explicit TlsSession(ssl_st* session, std::uint64_t records_per_key = kRecordsPerKey);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Decrypts the received bytes `sealed` into the buffer `into`, and returns the plain text.
  // `into` must have room for sealed.size() + kRecordBytes bytes, because part of a record may have
  // arrived earlier.  The connecting side starts the handshake by calling this with no bytes.
  // After any call, even one that failed, there may be outgoing bytes to send.  The error text is
  // for people.
  tl::expected<std::string_view, std::string> open(std::string_view sealed, std::span<char> into);

  // Returns true once the handshake is complete and the peer's certificate is accepted.  The
  // connecting side may still learn later that its own certificate was rejected.
  bool established() const;

  // Returns the identity in the peer's certificate.  Requires: established().
  Peer peer() const { return Tls::peer_of(session_.get()); }

  // Returns when the peer's certificate expires, in Unix seconds.  Requires: established().
  std::int64_t peer_expires() const;

  // Returns true if the connection must be closed because the certificates of `tls` have been
  // replaced; see Tls::is_outdated().  Requires: established(), and `tls` created the session.
  bool is_outdated_by(const Tls& tls) const { return tls.is_outdated(session_.get()); }

  // Encrypts `bytes` and appends the result to the outgoing bytes.  Requires: established().
  tl::expected<void, std::string> seal(std::string_view bytes);

  bool has_outgoing() const { return !outgoing_.empty(); }

  // Removes and returns the outgoing bytes.  Send them in the order in which they were taken.
  std::string take_outgoing() { return std::exchange(outgoing_, {}); }

 private:
  // Returns the BIO method through which OpenSSL reads `incoming_` and writes `outgoing_`.
  static const bio_method_st* way();
  static int on_read(bio_st* bio, char* into, int bytes);
  static int on_write(bio_st* bio, const char* from, int bytes);

  std::unique_ptr<ssl_st, void (*)(ssl_st*)> session_;
  const std::uint64_t records_per_key_;
  std::string_view incoming_;
  std::string outgoing_;
};

}  // namespace holdfast::real
