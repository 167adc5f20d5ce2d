#pragma once

// What a configuration file says of a cluster to those who call it.  Members read the same file,
// and more of it (real/config/config.h).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/node_id.h"

#include "protocol/link/address.h"

#include "real/client/client.h"
#include "real/wire/tls.h"

namespace holdfast::real {

struct ConfigError {
  std::string file;
  // 0: the error is not about a line.
  unsigned line = 0;
  // "members[2].address"; empty when the file as a whole is meant.
  std::string key;
  // What is wrong, and what to do.
  std::string text;

  // "FILE:LINE: KEY: TEXT".
  std::string to_text() const;
};

using ConfigErrors = std::vector<ConfigError>;

struct ClusterConfig {
  struct Member {
    NodeId id;
    // Where the other members reach it, and where clients do.
    Address address;
    Address client_address;
    // Where it answers metrics, probes and browsers, if it does.
    std::optional<Address> http_address;
    // Where it answers clients of the gRPC API, if it does.
    std::optional<Address> grpc_address = std::nullopt;
  };

  // Absolute paths.
  struct Security {
    // Of this member or client, and of those who sign the members.
    TlsFiles files;
    // Of those who sign the clients.
    std::string client_authority;
    TlsMode mode = TlsMode::kRequire;
  };

  std::string name;
  std::uint64_t cluster = 0;
  std::uint64_t log = 1;
  // Ascending by id, not empty.
  std::vector<Member> members;
  // None: in clear text.
  std::optional<Security> tls;

  // How to call the members.  The error names a file of [tls].
  tl::expected<ClientOptions, std::string> client_options() const;
};

// Everything that is wrong at once, by line; the tables that only a member reads are not looked
// into.
tl::expected<ClusterConfig, ConfigErrors> load_cluster_config(const std::string& file);

}  // namespace holdfast::real
