#pragma once

// A certificate authority of a new cluster's own.

#include <memory>
#include <string>
#include <utility>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Both in PEM.
struct Credentials {
  std::string certificate;
  std::string key;
};

// Keys are P-256.  Errors are OpenSSL's.
class Authority {
 public:
  static constexpr int kOwnDays = 3650;
  static constexpr int kSignedDays = 825;

  static tl::expected<Authority, std::string> create(const std::string& name);

  tl::expected<Credentials, std::string> own() const;

  // With a `host`, of a member there, which calls and is called; else of a client.
  tl::expected<Credentials, std::string> sign(const std::string& name,
                                              const std::string& host = {}) const;

 private:
  struct Pair;

  explicit Authority(std::shared_ptr<const Pair> pair) : pair_(std::move(pair)) {}

  std::shared_ptr<const Pair> pair_;
};

}  // namespace holdfast::tools
