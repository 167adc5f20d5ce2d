#pragma once

// Renews the certificates in a cluster's folder.  Keys and names stay, so old and new files work
// together in any order.

#include <string>
#include <vector>

#include "real/cli/setup/cluster_folder.h"

namespace holdfast::tools {

struct RenewalArguments {
  // The folders whose certificates are renewed; empty: all.
  std::vector<std::string> names;
  // Also renew both authorities, and their copies in all folders.  Requires: `names` is empty.
  bool authorities = false;
  // Issue the certificates as for new holders, with their present keys or with new ones.
  bool reissues = false;
  bool new_key = false;
};

// Returns the text for the operator.  Replaced keys go into pending.toml, to be revoked.
SetupResult<std::string> renew_certificates(ClusterFolder& folder,
                                            const RenewalArguments& arguments);

// Returns the host that a machine's certificate should name: the one that gRPC clients call.
std::string host_in_certificate(const Holder& machine);

}  // namespace holdfast::tools
