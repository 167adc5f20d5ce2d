#pragma once

// Who a connection is with, and that nobody listens: TLS 1.3 with certificates on both sides.
//
// Every certificate that the authority signed is let in.  Members and clients are told apart by who
// signs them; names matter for roles only.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include <tl/expected.hpp>

#include "protocol/link/peer.h"

struct ssl_st;
struct ssl_ctx_st;

namespace holdfast::real {

// PEM files.
struct TlsFiles {
  // Its own certificate, followed by those that lead to the authority's, and its key.
  std::string certificate;
  std::string key;
  // The certificates of those who sign whom it trusts.
  std::string authority;

  bool operator==(const TlsFiles&) const = default;
};

// The steps by which a cluster changes from clear text to TLS.
enum class TlsMode : std::uint8_t {
  kAllow,    // calls in clear text, and takes both kinds of calls
  kPrefer,   // calls by TLS, and takes both kinds
  kRequire,  // TLS only
};

class Tls {
 public:
  enum class Side : std::uint8_t { kCaller, kCalled };

  // The error names the file and what is wrong with it.
  static tl::expected<std::shared_ptr<Tls>, std::string> load(const TlsFiles& files);

  // For a port of a member.  Certificates of `members_authority`, if there is one, are trusted as
  // well, and are those of members.
  static tl::expected<std::shared_ptr<Tls>, std::string> load(const TlsFiles& files,
                                                              TlsMode mode,
                                                              const std::string& members_authority);

  TlsMode mode() const { return mode_; }

  // Requires: its handshake is complete.
  static Peer peer_of(ssl_st* session);

  // Whether `members_authority` is, or vouches for, every authority that this trusts: then each
  // client could pass for a member.
  bool knows_members_only() const;

  // Reads the files of all again, for new connections.  On an error, all of them keep what they
  // read before.  It is also an error if `authority` signed the old certificate but not the new
  // one.
  static tl::expected<void, std::string> reload(std::span<const std::shared_ptr<Tls>> all);

  // When its own certificate expires: seconds since 1970; none: that is no date.
  std::optional<std::int64_t> expires() const;

  // Of one connection that is about to stand; who asks owns it.
  ssl_st* new_session(Side side) const;

 private:
  std::string why_distrusted(ssl_ctx_st* now) const;

  explicit Tls(TlsFiles files) : files_(std::move(files)) {}

  TlsFiles files_;
  TlsMode mode_ = TlsMode::kRequire;
  std::string members_authority_;
  std::shared_ptr<ssl_ctx_st> context_;
};

using TlsPtr = std::shared_ptr<Tls>;

// What OpenSSL has to say about the last thing that went wrong on this thread.
std::string last_tls_error();

}  // namespace holdfast::real
