#pragma once

// Authenticates and encrypts connections with TLS 1.3, with certificates on both sides.
//
// Every certificate signed by a trusted certificate authority is accepted, unless its key is
// revoked.  Members and clients are distinguished by which authority signed their certificate.  The
// names in certificates matter only for access control (the [roles] table of the configuration
// file).

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>

#include <tl/expected.hpp>

#include "protocol/link/peer.h"

#include "real/wire/pem.h"

struct ssl_st;
struct ssl_ctx_st;

namespace holdfast::real {

// The paths of the PEM files that one side of a connection needs.
struct TlsFiles {
  // The file with this side's certificate, followed by any intermediate certificates, and the file
  // with its private key.
  std::string certificate;
  std::string key;
  // The file with the certificates of the authorities that this side trusts.
  std::string authority;

  bool operator==(const TlsFiles&) const = default;
};

// The PEM texts of one side of a connection, each in a file or inside a configuration.
struct TlsPems {
  // These three mean the same as in TlsFiles.  `authority` signs the members' certificates.
  Pem certificate;
  Pem key;
  Pem authority;
  // The authority that signs the clients' certificates.  If it is not set, `authority` does.
  Pem client_authority = {};
  // Returns what the configuration file says now.  Empty if no configuration named the texts.
  std::function<tl::expected<TlsPems, std::string>()> read_configuration = {};

  static TlsPems of(const TlsFiles& files);

  // Returns the texts that the configuration names now, all from one version of that file.  If it
  // cannot be read, PEM files stay the same, and a text inside it gives an error.
  tl::expected<TlsPems, std::string> current() const;
};

// The stages in which a running cluster moves from plain text to TLS.
enum class TlsMode : std::uint8_t {
  kAllow,    // connects in plain text; accepts both plain text and TLS
  kPrefer,   // connects with TLS; accepts both plain text and TLS
  kRequire,  // connects with TLS; accepts only TLS
};

// Defined in real/wire/certificates.h.
class Certificates;
using CertificatesPtr = std::shared_ptr<const Certificates>;

// A TLS context, which creates a session for each connection.  It may be used on any thread.
class Tls {
 public:
  enum class Side : std::uint8_t { kCaller, kCalled };

  // The kinds of peers that the context accepts.  With kMembers, a peer with a client's certificate
  // is refused, if the certificates were read with Certificates::WithRoles::kYes.
  enum class Others : std::uint8_t { kMembers, kMembersAndClients };

  // Creates a context from certificates that have been read already.  The error names the file that
  // OpenSSL rejects.
  static tl::expected<std::shared_ptr<Tls>, std::string> make(const CertificatesPtr& certificates,
                                                              Others others,
                                                              TlsMode mode);

  // Reads `files` and creates a context in mode kRequire.  The error names the file and what is
  // wrong with it.
  static tl::expected<std::shared_ptr<Tls>, std::string> load(const TlsFiles& files);
  static tl::expected<std::shared_ptr<Tls>, std::string> load_pems(TlsPems pems);

  // Creates a context for a port of a member.  If `members_authority` is not empty, certificates
  // signed by the authority in that file are trusted too, and identify members.
  static tl::expected<std::shared_ptr<Tls>, std::string> load(const TlsFiles& files,
                                                              TlsMode mode,
                                                              const std::string& members_authority);

  TlsMode mode() const { return mode_; }

  // Returns the identity of the session's peer.  Requires: the session's handshake is complete.
  static Peer peer_of(ssl_st* session);

  // Returns true if every authority that this context trusts for clients is the members' authority
  // or is signed by it.  In that case every client could pose as a member.
  bool knows_members_only() const;

  // Makes every context in `all` read its files again, for new connections.  If any of them fails,
  // all keep their old certificates.  The errors are those of Certificates::read_again() in
  // certificates.h.
  static tl::expected<void, std::string> reload(std::span<const std::shared_ptr<Tls>> all);

  // Makes every context in `all` use `certificates` for new connections.  On an error, no context
  // is changed.
  static tl::expected<void, std::string> use(std::span<const std::shared_ptr<Tls>> all,
                                             const CertificatesPtr& certificates);

  CertificatesPtr certificates() const;

  // Refuses the certificates with these keys (Peer::key) from now on, and no others.
  void set_revoked(std::set<std::string> keys);

  bool is_revoked_key(const std::string& key) const;

  // Returns how often the context's certificates or revoked keys have been replaced.
  std::uint64_t changes() const { return changes_; }

  // Checks a session that began before the certificates were last replaced.  Returns true if
  // [roles] is configured and the current certificates classify the peer differently, as a client
  // instead of a member or the reverse.  Such a connection must be closed.  Requires: the session's
  // handshake is complete.
  bool is_outdated(ssl_st* session) const;

  // Returns when this side's certificate expires, in Unix seconds, or nullopt if its date is
  // invalid.  Certificates::expiry() also considers the authorities.
  std::optional<std::int64_t> expires() const;

  // Creates the OpenSSL session for one new connection.  The caller owns the session, and must end
  // it before this object.
  ssl_st* new_session(Side side) const;

 private:
  Tls(Others others, TlsMode mode) : others_(others), mode_(mode) {}

  static tl::expected<void, std::string> replace(std::span<const std::shared_ptr<Tls>> all,
                                                 std::span<const CertificatesPtr> certificates);

  const Others others_;
  const TlsMode mode_;
  std::atomic<std::uint64_t> changes_ = 0;
  // Guards `context_` and `revoked_`.
  mutable std::mutex mutex_;
  std::shared_ptr<ssl_ctx_st> context_;
  std::set<std::string> revoked_;
};

using TlsPtr = std::shared_ptr<Tls>;

// Returns a description of the last OpenSSL error on this thread, and clears OpenSSL's error queue.
std::string last_tls_error();

}  // namespace holdfast::real
