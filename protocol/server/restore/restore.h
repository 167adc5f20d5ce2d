#pragma once

// The decisions of `holdfast restore`: which records and settings a member of a new cluster gets
// from a backup.  The caller reads the file.

#include <cstddef>
#include <cstdint>

#include "protocol/client/backup.h"
#include "protocol/model/replica_store.h"
#include "protocol/replica/options.h"

namespace holdfast::protocol_server {

// Returns the limits and holds with which a restored cluster starts: those of the backup, plus
// restored_hold() (wanted_retention.h) if there is an age limit.  That hold stops the age limit
// from deleting the restored entries at once.  If that hold cannot be added, the age limit is
// dropped instead.
Retention retention_after_restore(const BackupRange& backup);

// The moment of a restore is counted in 64ths of a second since 1970.
inline constexpr std::uint64_t kRestoreTicksPerSecond = 64;
// Every result of resume_position() is a multiple of this number.
inline constexpr std::uint64_t kPositionsPerRestoreTick = 1 << 14;

// Returns the position at which a restored log continues.  `ticks` is the moment of the restore.
// The backup ends at the position `end`, and was taken at the Unix time `taken_seconds`.  The
// result is above all positions of every earlier cluster
// (docs/internals/adr/0014-restored-clusters.md).  Requires: `end` is below 2^63, and `ticks` below
// 2^39.
Position resume_position(Position end, std::uint64_t taken_seconds, std::uint64_t ticks);

// Writes the entries of a backup as if they had been chosen at the lowest ballot.  The calls block.
class BackupRestorer {
 public:
  // `store` must be open and empty, and must outlive this object.  `resume` is a result of
  // resume_position().  The new log has the newest format, whatever the backup says.
  BackupRestorer(ReplicaStore& store, BackupRange backup, Position resume);

  // Requires: the entries come in ascending order, and lie in the range of the backup, outside
  // its gaps.
  StoreResult<void> add(const ReadEntry& entry);

  // Writes the metadata last, which makes the directory that of the voting member `member`.
  // `random`: see initial_batch().
  StoreResult<void> finish(const NodeOptions& member, std::uint32_t random);

 private:
  StoreResult<void> fill_below(Position slot);
  StoreResult<void> put(Position slot, Value value);
  StoreResult<void> flush();

  ReplicaStore& store_;
  const BackupRange backup_;
  const RestoreGaps gaps_;
  // The slots (the numbers under which positions are stored, protocol/model/restore_gaps.h) of the
  // backup's first position, and of the next position to write.
  const Position first_;
  Position next_;
  Stamp stamp_;
  WriteBatch batch_;
  std::size_t bytes_ = 0;
};

}  // namespace holdfast::protocol_server
