#pragma once

// Who a connection is with, and that nobody listens: TLS 1.3 with certificates on both sides.
//
// Every certificate that the authority signed is let in.  Members and clients are told apart by who
// signs them; names matter for roles only.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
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

// real/wire/certificates.h
class Certificates;
using CertificatesPtr = std::shared_ptr<const Certificates>;

// May be used on any thread.
class Tls {
 public:
  enum class Side : std::uint8_t { kCaller, kCalled };

  // Who may be at the other end.  With roles, kMembers refuses a peer that is a client.
  enum class Others : std::uint8_t { kMembers, kMembersAndClients };

  // The error names a file that OpenSSL does not take.
  static tl::expected<std::shared_ptr<Tls>, std::string> make(const CertificatesPtr& certificates,
                                                              Others others,
                                                              TlsMode mode);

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
  // read before.  Certificates::read_again() says what is an error.
  static tl::expected<void, std::string> reload(std::span<const std::shared_ptr<Tls>> all);

  // All of them use `certificates` for new connections; on an error, none does.
  static tl::expected<void, std::string> use(std::span<const std::shared_ptr<Tls>> all,
                                             const CertificatesPtr& certificates);

  CertificatesPtr certificates() const;

  // How often its certificates were replaced.
  std::uint64_t changes() const { return changes_; }

  // For a session that began before the last change: with roles, the other side must not keep a
  // standing that the present certificates deny it.  Requires: its handshake is complete.
  bool is_outdated(ssl_st* session) const;

  // When its own certificate expires: seconds since 1970; none: that is no date.
  // Certificates::expiry() looks at the authorities as well.
  std::optional<std::int64_t> expires() const;

  // Of one connection that is about to stand; who asks owns it.
  ssl_st* new_session(Side side) const;

 private:
  Tls(Others others, TlsMode mode) : others_(others), mode_(mode) {}

  static tl::expected<void, std::string> replace(std::span<const std::shared_ptr<Tls>> all,
                                                 std::span<const CertificatesPtr> certificates);

  const Others others_;
  const TlsMode mode_;
  std::atomic<std::uint64_t> changes_ = 0;
  // Guards `context_`.
  mutable std::mutex mutex_;
  std::shared_ptr<ssl_ctx_st> context_;
};

using TlsPtr = std::shared_ptr<Tls>;

// What OpenSSL has to say about the last thing that went wrong on this thread.
std::string last_tls_error();

}  // namespace holdfast::real
