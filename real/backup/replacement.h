#pragma once

// Replaces the contents of a data directory by those for a restored cluster, so that the work can
// be broken off at any moment and repeated (docs/internals/adr/0014-restored-clusters.md).

#include <string>

#include "real/backup/backup.h"

namespace holdfast::real {

struct Replacement {
  // The directory belonged to the restored cluster already, and is unchanged.
  bool was_done = false;
  // The folder into which this call has moved earlier contents, or empty.
  std::string old_folder{};
};

// Writes the backup `file` beside the contents of the data directory, which a member of another
// cluster may be using, so that replace_directory() only has to move files.  Fails with kFull, and
// writes nothing, if the disk would be left without room for a member to work.  Requires:
// config.self is a member of `config.members`.
StoreResult<void> stage_directory(const std::string& file,
                                  const Config& config,
                                  const BackupProgress& at);

// Moves any data of another cluster into a folder old.N of the data directory.  If this machine is
// in `config.members`, its directory then holds the backup `file`, as after restore().  Any other
// machine is left without data.  After stage_directory(), `file` can be an empty string.  The
// earlier contents are not touched until the backup is written.  Waits up to `patience` for another
// process to unlock the directory.  Requires: config.self is set, and the machine has never voted
// in the restored cluster, unless its directory already belongs to that cluster.
StoreResult<Replacement> replace_directory(const std::string& file,
                                           const Config& config,
                                           Duration patience,
                                           const BackupProgress& at);

}  // namespace holdfast::real
