#pragma once

#include <string>

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_link {

// Who is at the other end of a connection, by its certificate.
struct Peer {
  // The common name; empty: there is none, or the connection has no TLS.
  std::string name;
  // The authority of the members signed it.
  bool is_member = false;
};

}  // namespace holdfast::protocol_link
