#pragma once

// Writes a changed copy of a backup: a shorter one, or one with other settings.

#include <cstdint>
#include <optional>
#include <string>

#include "real/backup/backup.h"

namespace holdfast::real {

// Where a copy should end.  At most one field is set.
struct BackupLimit {
  // The last position to keep.
  std::optional<Position> to{};
  // The entries from this Unix time on are left out.
  std::optional<std::uint64_t> until_ms{};
};

struct BackupCut {
  // The last position of the copy.
  Position end;
  // The last entry that is kept, and the first that is not.
  std::optional<ReadEntry> last{};
  std::optional<ReadEntry> next{};
  std::uint64_t left_out = 0;
  // For the log of a service: the lowest `end` with which the service's state can still be rebuilt
  // from the copy.
  std::optional<Position> end_min{};
};

// Reads and verifies the whole backup.  Errors are those of BackupReader.
BackupResult<BackupCut> find_cut(const std::string& file, const BackupLimit& limit);

struct BackupChanges {
  std::optional<Position> end{};
  // Replaces the roles and revocations of the backup, and sets BackupHead::has_checked_roles, so
  // that a restore trusts them.
  std::optional<Access> access{};
  // Replaces the limits and holds of the backup.
  std::optional<Retention> retention{};
};

// Writes the backup `file`, with `changes` applied, to the file `copy`, which must not exist yet.
// Requires: `changes.end` is within the backup.
BackupResult<void> copy_backup(const std::string& file,
                               const std::string& copy,
                               const BackupChanges& changes);

}  // namespace holdfast::real
