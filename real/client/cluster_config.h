#pragma once

// The part of a configuration file that clients need to reach a cluster.  Members read the same
// file, including further TOML tables (real/config/config.h).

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
  // The line number, or 0 if the error does not concern a particular line.
  unsigned line = 0;
  // The key, such as "members[2].address".  Empty if the error concerns the whole file.
  std::string key;
  // The text says what is wrong, and what to do.
  std::string text;

  // Formats the error as "FILE:LINE: KEY: TEXT".
  std::string to_text() const;
};

using ConfigErrors = std::vector<ConfigError>;

struct ClusterConfig {
  struct Member {
    NodeId id;
    // The addresses at which other members (`address`) and clients (`client_address`) reach this
    // member.
    Address address;
    Address client_address;
    // The address at which the member serves metrics, health checks and the status page, if it has
    // one.
    std::optional<Address> http_address;
    // The address at which the member serves the gRPC API, if it has one.
    std::optional<Address> grpc_address = std::nullopt;
  };

  // An entry of cluster.seeds.  Each host may stand for several machines.
  struct Seed {
    Address address;
    Address client_address;
  };

  // The [tls] table.  All paths are absolute.
  struct Security {
    // `pems.client_authority` is always set.
    TlsPems pems;
    TlsMode mode = TlsMode::kRequire;
  };

  std::string name;
  std::uint64_t cluster = 0;
  std::uint64_t log = 1;
  // The members, sorted by id.  Never empty.
  std::vector<Member> members;
  // Unset if connections use plain text.
  std::optional<Security> tls;
  std::vector<Seed> seeds = {};

  // Returns the options for a client of this cluster.  The error names the file of [tls] that could
  // not be loaded.
  tl::expected<ClientOptions, std::string> client_options() const;
};

// Reads the configuration `file`.  The error lists every mistake, sorted by line.  Tables that only
// members read are not checked.
tl::expected<ClusterConfig, ConfigErrors> load_cluster_config(const std::string& file);

// Returns the sorted paths of the *.toml files in `folder`, except the example.toml that the
// package installs.
std::vector<std::string> configurations_in(const std::string& folder);

// If `place` is a folder, returns the configuration file in it, and otherwise `place` itself.  If
// the folder has several files for one cluster, a client's file is preferred.  The error names the
// folder and its files.
tl::expected<std::string, std::string> client_configuration_at(const std::string& place);

}  // namespace holdfast::real
