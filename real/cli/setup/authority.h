#pragma once

// A small certificate authority that issues and renews the certificates of a cluster.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

namespace holdfast::tools {

// A certificate and its private key, both in PEM format.
struct Credentials {
  std::string certificate;
  std::string key;
};

// Returns false if gRPC clients that call `host` would refuse the first certificate in the PEM
// text.
bool is_for_host(const std::string& chain, const std::string& host);

// Returns true if the first certificate in the PEM text may only sign other certificates.
bool is_authority(const std::string& chain);

enum class Bearer : std::uint8_t { kMachine, kClient };

// Returns why a machine that trusts the authorities in `bundle` refuses the PEM text `chain` from
// such a bearer, or "" if it accepts it.
std::string why_refused(const std::string& chain, const std::string& bundle, Bearer bearer);

// New keys use the curve P-256.  Error texts come from OpenSSL.
class Authority {
 public:
  static constexpr int kOwnDays = 3650;
  static constexpr int kSignedDays = 825;

  static tl::expected<Authority, std::string> create(const std::string& name);

  // Fails unless the key is that of the certificate, and has no passphrase.
  static tl::expected<Authority, std::string> load(const Credentials& own);

  tl::expected<Credentials, std::string> own() const;

  // Returns the whole days until the authority expires; negative afterwards.
  int days_left() const;

  // Returns this authority with kOwnDays from now, so what it has signed stays valid.  Fails if it
  // was signed by another one.
  tl::expected<Authority, std::string> renewed() const;

  // Returns the PEM text `bundle`, with this authority in the place of its earlier certificates.
  tl::expected<std::string, std::string> updated_in(std::string bundle) const;

  // Returns the PEM text `chain`, whose first certificate now lasts kSignedDays from now.  Fails
  // unless this authority has signed that certificate.
  tl::expected<std::string, std::string> renew(std::string chain) const;

  // Returns true if this authority has signed the first certificate in the PEM text.
  bool has_signed(const std::string& chain) const;

  // Returns true if the PEM text has a certificate of this authority itself.
  bool is_in(const std::string& bundle) const;

  // Returns the PEM text without such certificates.
  std::string removed_from(std::string bundle) const;

  // Like renew(), for a certificate that another authority has signed.  Returns it alone.
  tl::expected<std::string, std::string> adopt(const std::string& chain) const;

  // Returns true if both have the same subject, so that a verifier cannot tell them apart.
  bool has_name_of(const Authority& other) const;

  // Issues a certificate with the common name `name`.  With `hosts`, it is a member's certificate
  // for these hosts, valid for both TLS servers and TLS clients.  Without any, it is a client's
  // certificate.  It is for the private `key`, or for a new one if that is empty.
  tl::expected<Credentials, std::string> sign(const std::string& name,
                                              const std::vector<std::string>& hosts = {},
                                              const std::string& key = {}) const;

 private:
  struct Pair;

  explicit Authority(std::shared_ptr<const Pair> pair) : pair_(std::move(pair)) {}

  std::shared_ptr<const Pair> pair_;
};

}  // namespace holdfast::tools
