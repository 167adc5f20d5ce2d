#pragma once

// One end of TLS on one connection, apart from how its bytes travel.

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
  // What TLS hands over at a time, at most.
  static constexpr std::size_t kRecordBytes = 16 << 10;

  // Takes what Tls::new_session() made.
  explicit TlsSession(ssl_st* session, std::uint64_t records_per_key = kRecordsPerKey);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // What the other side says with the bytes that came from it, in `into`.  That needs room for as
  // many, and kRecordBytes more: a part of a record may have come before.  A caller begins with no
  // bytes.  There may be something to be sent afterwards, also after an error, which is for people.
  tl::expected<std::string_view, std::string> open(std::string_view sealed, std::span<char> into);

  // The other side's certificate is good.  A caller may hear later that its own is not.
  bool established() const;

  // Requires: established().
  Peer peer() const { return Tls::peer_of(session_.get()); }

  // Requires: established(), and `tls` made the session.
  bool is_outdated_by(const Tls& tls) const { return tls.is_outdated(session_.get()); }

  // Adds to what is to be sent.  Only when established.
  tl::expected<void, std::string> seal(std::string_view bytes);

  bool has_outgoing() const { return !outgoing_.empty(); }

  // To be sent, after what was taken before.
  std::string take_outgoing() { return std::exchange(outgoing_, {}); }

 private:
  // How OpenSSL reaches the other side.
  static const bio_method_st* way();
  static int on_read(bio_st* bio, char* into, int bytes);
  static int on_write(bio_st* bio, const char* from, int bytes);

  std::unique_ptr<ssl_st, void (*)(ssl_st*)> session_;
  const std::uint64_t records_per_key_;
  std::string_view incoming_;
  std::string outgoing_;
};

}  // namespace holdfast::real
