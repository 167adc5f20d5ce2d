#pragma once

// The decisions of `holdfast restore`: which records and settings a member of a new cluster gets
// from a backup.  The caller reads the file.

#include <cstddef>
#include <utility>

#include "protocol/client/backup.h"
#include "protocol/model/replica_store.h"
#include "protocol/replica/options.h"

namespace holdfast::protocol_service {

// Returns the limits and holds with which a restored cluster starts: those of the backup, plus
// restored_hold() (wanted_retention.h) if there is an age limit.  That hold stops the age limit
// from deleting the restored entries at once.  If that hold cannot be added, the age limit is
// dropped instead.
Retention retention_after_restore(const BackupRange& backup);

// Writes the entries of a backup as if they had been chosen at the lowest ballot.  The calls block.
class BackupRestorer {
 public:
  // `store` must be open and empty, and must outlive this object.
  BackupRestorer(ReplicaStore& store, BackupRange backup)
      : store_(store),
        backup_(std::move(backup)),
        next_(backup_.begin) {}

  // Requires: the entries come in ascending order, and lie in the range of the backup.
  StoreResult<void> add(const ReadEntry& entry);

  // Writes the metadata last, which makes the directory that of the voting member `member`.
  // `random`: see initial_batch().
  StoreResult<void> finish(const NodeOptions& member, std::uint32_t random);

 private:
  StoreResult<void> fill_below(Position position);
  StoreResult<void> put(Position position, Value value);
  StoreResult<void> flush();

  ReplicaStore& store_;
  const BackupRange backup_;
  Position next_;
  Stamp stamp_;
  WriteBatch batch_;
  std::size_t bytes_ = 0;
};

}  // namespace holdfast::protocol_service
