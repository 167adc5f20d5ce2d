#pragma once

// A small certificate authority that issues the certificates of a new cluster, for `holdfast
// new-cluster`.

#include <memory>
#include <string>
#include <utility>

#include <tl/expected.hpp>

namespace holdfast::tools {

// A certificate and its private key, both in PEM format.
struct Credentials {
  std::string certificate;
  std::string key;
};

// All keys use the curve P-256.  Error texts come from OpenSSL.
class Authority {
 public:
  static constexpr int kOwnDays = 3650;
  static constexpr int kSignedDays = 825;

  static tl::expected<Authority, std::string> create(const std::string& name);

  tl::expected<Credentials, std::string> own() const;

  // Issues a certificate with the common name `name`.  With a `host`, it is a member's certificate
  // for that host, valid for both TLS servers and TLS clients.  Without one, it is a client's
  // certificate.
  tl::expected<Credentials, std::string> sign(const std::string& name,
                                              const std::string& host = {}) const;

 private:
  struct Pair;

  explicit Authority(std::shared_ptr<const Pair> pair) : pair_(std::move(pair)) {}

  std::shared_ptr<const Pair> pair_;
};

}  // namespace holdfast::tools
