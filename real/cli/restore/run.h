#pragma once

// The work of `holdfast restore FOLDER` (docs/internals/adr/0014-restored-clusters.md).

#include "real/cli/restore/plan.h"

namespace holdfast::tools {

// Goes on with the folder's unfinished restore, or else plans one, asks, and carries it out.
SetupResult<void> restore_folder(const RestoreOptions& options);

}  // namespace holdfast::tools
