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
};

}  // namespace holdfast::protocol_link
