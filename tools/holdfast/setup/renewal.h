#pragma once

// Renews the certificates in a cluster's folder.  Keys and names stay, so old and new files work
// together in any order.

#include <string>
#include <vector>

#include "tools/holdfast/setup/cluster_folder.h"

namespace holdfast::tools {

struct RenewalArguments {
  // The folders whose certificates are renewed; empty: all.
  std::vector<std::string> names;
  // Also renew both authorities, and their copies in all folders.  Requires: `names` is empty.
  bool authorities = false;
};

// Returns the steps that put the certificates in use.
SetupResult<std::string> renew_certificates(const ClusterFolder& folder,
                                            const RenewalArguments& arguments);

}  // namespace holdfast::tools
