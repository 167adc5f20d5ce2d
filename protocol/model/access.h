#pragma once

// The settings that say who may do what, and who has changed what (docs/operate/access.md).  The
// protocol only stores and replicates them.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace holdfast {

// The names of the clients that have each role, by the name of the role.
using RoleTable = std::map<std::string, std::set<std::string>, std::less<>>;

// The common names of certificates, by the fingerprints of their public keys (Peer::key).
using KeyNames = std::map<std::string, std::string>;

struct Access {
  // The limits on one name, and on all names in `roles` together.
  static constexpr std::size_t kNameBytesMax = 256;
  static constexpr std::size_t kTableBytesMax = 16 << 10;
  static constexpr std::size_t kRevokedMax = 256;

  struct Author {
    // Empty if the client had no certificate.
    std::string name;
    // Unix time in milliseconds.
    std::uint64_t time_ms = 0;

    bool operator==(const Author&) const = default;
  };

  // Empty if the log has no roles.
  RoleTable roles{};
  // The client that each hold belongs to, by the name of the hold.
  std::map<std::string, std::string> owners{};
  // The client that last changed each setting.  The keys are "roles", "limits", "revocations", and
  // "hold NAME" for each hold.
  std::map<std::string, Author> authors{};
  // The revoked keys.  Requests from a client whose certificate has one of them are refused.
  KeyNames revoked{};

  bool operator==(const Access&) const = default;
};

}  // namespace holdfast
