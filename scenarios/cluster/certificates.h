#pragma once

// The substitute for TLS in a simulated cluster.  The port number to which a client connects stands
// for the certificate that the client presents.  Each client has only the access role (read,
// append, truncate or administer) that its work needs.

#include <cstdint>
#include <string>

#include "protocol/client/roles.h"
#include "protocol/link/peer.h"

namespace holdfast::scenarios {

// kContractor may read and append until the operator takes these roles away, or revokes its key.
// kVisitor has no role, and the operator revokes and admits its key at the end of a run.
enum class Certificate : std::uint8_t {
  kOperator,
  kMember,
  kReader,
  kWriter,
  kCleaner,
  kContractor,
  kVisitor
};

inline protocol_link::Peer peer_of(Certificate certificate) {
  return {.name = "client " + std::to_string(static_cast<int>(certificate)),
          .is_member = certificate == Certificate::kMember,
          .key = certificate < Certificate::kContractor
                     ? ""
                     : std::string(64, static_cast<char>('0' + static_cast<int>(certificate)))};
}

inline protocol_client::Roles roles_of_certificates(bool is_contractor_revoked) {
  protocol_client::Roles roles;
  roles.grant(protocol_client::Role::kAdminister, peer_of(Certificate::kOperator).name);
  roles.grant(protocol_client::Role::kRead, peer_of(Certificate::kReader).name);
  roles.grant(protocol_client::Role::kAppend, peer_of(Certificate::kWriter).name);
  roles.grant(protocol_client::Role::kTruncate, peer_of(Certificate::kCleaner).name);
  for (const auto role : {protocol_client::Role::kRead, protocol_client::Role::kAppend})
    if (!is_contractor_revoked) roles.grant(role, peer_of(Certificate::kContractor).name);
  return roles;
}

}  // namespace holdfast::scenarios
