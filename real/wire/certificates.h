#pragma once

// A snapshot of the PEM texts that the [tls] table of the configuration file gives.  It determines
// whether a certificate belongs to a member or a client, and until when connections can be made.
// All times are Unix seconds.  An authority is a certificate authority, and "our certificate" is
// the one in TlsPems::certificate.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "real/wire/tls.h"

struct evp_pkey_st;
struct x509_st;
struct x509_store_st;

namespace holdfast::real {

// Returns the first common name of the certificate's subject, or an empty string if it has none.
std::string common_name_of(const x509_st* certificate);

// Returns the fingerprint of the certificate's public key, as in Peer::key.  It stays the same when
// the certificate is renewed.
std::string key_fingerprint_of(const x509_st* certificate);

// Returns the common name and the key's fingerprint of the first certificate in the PEM text, or
// nullopt if the text has no certificate.
std::optional<Peer> peer_in(std::string_view pem);

// Immutable, so it may be used on any thread.
class Certificates {
 public:
  // Whether the files are those of a machine that checks roles.  If so, members must be
  // distinguishable from clients, because members may do everything.
  enum class WithRoles : std::uint8_t { kNo, kYes };

  struct Source {
    TlsPems pems;
    WithRoles roles = WithRoles::kNo;
  };

  enum class Bearer : std::uint8_t { kUnknown, kMember, kClient };

  struct Expiry {
    std::int64_t at = 0;
    // Pem::name() of the text that has this date.
    std::string file;
    // The common name of the certificate in `file` that expires.
    std::string name;

    // Returns "FILE: expires on DATE (...)", or "FILE: expired on DATE (...)" if the date is before
    // `now`.
    std::string text(std::int64_t now) const;
  };

  using List = std::vector<std::shared_ptr<x509_st>>;
  using Chain = std::span<x509_st* const>;

  // Reads the files.  If roles are enabled, it fails when the configured authorities do not allow
  // members to be distinguished from clients.  The error names the file and what is wrong with it.
  static tl::expected<CertificatesPtr, std::string> read(Source source);

  // Reads TlsPems::current().  In addition to the errors of read(), it fails if peers would
  // reject the new certificates for a reason that does not apply to the current ones.
  tl::expected<CertificatesPtr, std::string> read_again() const;

  // Decides whether the first certificate of `chain` belongs to a member or a client.  The function
  // follows the certificate's issuers up to the first one that is a configured authority.  The
  // members' authority gives kMember, and the clients' authority gives kClient.  An authority that
  // is configured for both gives kClient.
  //
  // Authorities are compared by public key, so two certificates with the same key count as one
  // authority.  The certificates in `extra` are also considered as issuers, but can only lead to
  // kClient, never to kMember.  Validity dates are ignored.
  Bearer bearer_of(Chain chain, Chain extra) const;

  // Returns true if every authority of the clients is the members' authority or is signed by it.
  bool members_vouch_for_clients() const;

  // Returns why the members' authority does not validate our certificate as a member's, ignoring
  // dates.  Returns an empty string if it does.
  std::string why_untrusted() const;

  // Returns a message that names the file if validity dates prevent all connections at the time
  // `now`.  Otherwise returns an empty string.
  std::string why_dates_invalid(std::int64_t now) const;

  // Returns the date after which no client can connect, which is the earlier of two dates.  One is
  // the earliest expiry in our certificate's chain, including its authority.  The other is the
  // first date on which the members' or the clients' authority file holds only expired
  // certificates.
  const Expiry& end() const { return end_; }

  // Returns the earlier of end() and the next date on which any authority expires.
  Expiry expiry(std::int64_t now) const;

  // Returns a warning for each certificate that has expired or expires within 30 days, with its
  // file and what to do.
  std::vector<std::string> warnings(std::int64_t now) const;

  // Return hashes by which two sets of files can be compared: of our certificate, and of all
  // authorities.
  std::uint64_t hash_of_own() const;
  std::uint64_t hash_of_authorities() const;

  const Source& source() const { return source_; }

  // Returns our certificate, followed by the other certificates in its file.
  const List& own() const { return own_; }

  evp_pkey_st* key() const { return key_.get(); }

  const List& member_authorities() const { return members_.all; }

  const List& client_authorities() const { return clients_.all; }

 private:
  struct Authorities {
    List all;
    std::shared_ptr<x509_store_st> store;
    // The expiry of each authority in `all`.  If an authority has several certificates, the latest
    // date counts.
    std::vector<Expiry> dates;

    static tl::expected<Authorities, std::string> read(const Pem& pem);
  };

  explicit Certificates(Source source) : source_(std::move(source)) {}

  tl::expected<void, std::string> read_files();
  std::string why_unfit_for_roles() const;
  Expiry find_end() const;

  Source source_;
  List own_;
  std::shared_ptr<evp_pkey_st> key_;
  Authorities members_;
  Authorities clients_;
  Expiry end_;
};

}  // namespace holdfast::real
