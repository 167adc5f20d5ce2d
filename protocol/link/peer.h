#pragma once

// The identity of the other end of a connection.

#include <string>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

// What the TLS certificate of the other end says about it.
struct Peer {
  // The certificate's common name.  Empty if it has none, or if the connection does not use TLS.
  std::string name;
  // True if the certificate was signed by the certificate authority of the members.
  bool is_member = false;
  // The SHA-256 of the certificate's public key, in lower-case hexadecimal digits, or empty.
  std::string key{};
  // Where the other end is, for people.  It is not part of the certificate.
  std::string address{};
};

inline bool is_key_fingerprint(const std::string& text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace holdfast::protocol_link
