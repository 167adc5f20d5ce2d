#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <leveldb/write_batch.h>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

#include "storage/database.h"
#include "storage/files/fail_stop_env.h"
#include "storage/learned_mark.h"

namespace holdfast::storage {

class RecordCheck;

struct LevelDbOptions {
  DatabaseOptions database;
  // LevelDB does not give back the space of keys that are deleted from the low end while new ones
  // come in at the high end, so their range is compacted: after so many deletions, and as soon as
  // so many bytes of tables hold nothing else.  A log that a full disk has stopped is not written
  // to, and has no other way to become smaller.
  std::uint64_t compact_after_erased = 10'000;
  std::uint64_t compact_after_bytes = 8 << 20;
};

// The records of one replica in a LevelDB directory, in the format of the Mesos log
// (docs/internals/storage.md).
//
// Every call may block on files.  All background work is what LevelDB hands to Env::Schedule(); no
// call waits for it unless LevelDB's own limits say so (a second memtable full before the first is
// written, and a compaction after deletions).  No iterator outlives a call.
//
// Lanes: write() belongs to the commit lane, read() and erase_below() to the bulk lane.
class LevelDbStore : public ReplicaStore {
 public:
  // `env` must outlive the store.  In production and simulation alike it is a DirectorySyncingEnv:
  // without one a power failure may lose acknowledged writes.
  LevelDbStore(leveldb::Env& env, std::string path, LevelDbOptions options = {});

  ~LevelDbStore() override;

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;

  // Synced, although the contract asks for less: so an unfinished batch is always the last thing in
  // its log, which is how Database tells it from damage.
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;

  // What open() left out as unfinished writes, a sentence each.  Requires: it has succeeded.
  const std::vector<std::string>& notes() const { return database_->notes(); }

 private:
  struct Erasing;

  StoreResult<void> alive() const;
  // Of what LevelDB was told to do, as far as the files did it.
  leveldb::Status outcome(const leveldb::Status& said) const;
  tl::unexpected<StoreError> die(StoreError error);
  tl::unexpected<StoreError> die(const leveldb::Status& status, std::string_view doing);
  StoreResult<Restored> scan();
  StoreResult<void> read_whole(std::vector<Action>& outlines, RecordCheck& check) const;
  leveldb::Status collect(Position from, Erasing& erasing);
  leveldb::Status begin_table();
  void lower_erase_from(Position position);
  std::uint64_t table_bytes_below(Position bound) const;
  void compact_if_due(Position bound);

  FailStopEnv env_;
  const std::string path_;
  const LevelDbOptions options_;
  std::unique_ptr<Database> database_;

  LearnedMark learned_;

  // The commit lane's.
  Codec write_codec_;
  leveldb::WriteBatch write_batch_;
  std::string value_;
  // Of the last batch.
  bool apart_ = false;
  // Of the last metadata.  Behind a change of status another stretch of the log may follow: a
  // member that has recovered votes far above what it fetched.
  Status status_ = Status::kEmpty;
  bool status_changed_ = false;

  // The bulk lane's.
  Codec read_codec_;
  std::uint64_t erased_since_compaction_ = 0;
  // What the last compaction left of the tables below its bound.
  std::uint64_t left_by_compaction_ = 0;

  // No record lies below it.  Both lanes move it.
  std::atomic<std::uint64_t> erase_from_ = 0;

  std::atomic<bool> dead_ = false;
  mutable std::mutex mutex_;
  // Why the store is dead; guarded by mutex_.
  std::optional<StoreError> first_error_;
};

}  // namespace holdfast::storage
