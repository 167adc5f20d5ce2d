#pragma once

// Changes both authorities of a cluster (docs/operate/change-authority.md).

#include "real/cli/apply/apply.h"

namespace holdfast::tools {

// Goes on at the stage in pending.toml, until the clients need their new files or the change is
// complete.  Requires: the caller holds the folder's lock.
SetupResult<void> change_authorities(ClusterFolder& folder, const ApplyOptions& options);

}  // namespace holdfast::tools
