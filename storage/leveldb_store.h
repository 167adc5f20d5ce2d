#pragma once

// The production implementation of ReplicaStore (the interface to a replica's durable state), on
// top of LevelDB.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <leveldb/write_batch.h>

#include "protocol/codec/codec.h"
#include "protocol/model/points.h"
#include "protocol/model/replica_store.h"

#include "storage/checkpoint.h"
#include "storage/database.h"
#include "storage/file_watch.h"
#include "storage/files/fail_stop_env.h"
#include "storage/files/read_watch_env.h"
#include "storage/files/synced_lengths_env.h"
#include "storage/known_state.h"
#include "storage/learned_mark.h"

namespace holdfast::storage {

class FileScrub;
class NoteKeeper;
class RecordCursor;
class RunPacker;

struct LevelDbOptions {
  DatabaseOptions database;
  // LevelDB does not reclaim the space of keys that are deleted at the low end while new keys
  // arrive at the high end.  The store therefore compacts the deleted range after
  // `compact_after_erased` deletions, or as soon as `compact_after_bytes` bytes of tables hold only
  // deleted records.  A replica whose disk is full makes no writes that would trigger a compaction,
  // so its database has no other way to shrink.
  std::uint64_t compact_after_erased = 10'000;
  std::uint64_t compact_after_bytes = 8 << 20;

  // `run_bytes` limits a run, one record that holds several consecutive entries.  A search reads a
  // whole record in every level of LevelDB, so runs must stay small.  After `summary_bytes` of
  // records the store writes a summary, which spares the next start from reading them.
  std::size_t run_bytes = 128 << 10;
  std::uint64_t summary_bytes = 64 << 20;
  // If true, open() also checks every record, and compares them with the summary.
  bool verifies_at_start = false;
  // Returns the Unix time in milliseconds, for the age of the last scrub.  May be empty.
  std::function<std::uint64_t()> wall_ms{};
  // Called with true before a scrub or a check reads, and with false afterwards, on the same
  // thread.  In between, reads should come from the device and not from a cache.  May be empty.
  std::function<void(bool)> bypass_cache{};
  // open() finds the idempotency keys of at least this many positions at the end of the log.
  // Requires: it is not below the NodeOptions::key_positions of any member that uses the directory.
  std::size_t key_positions = Restored::kKeyPositionsMax;
  // Called on any lane when the store reaches a coverage point.
  std::function<void(Point)> reach = [](Point) {};
  // Called on any thread with the size of each read of a table.  May be empty.
  ReadWatchEnv::OnRead on_read{};
};

// Stores the records of one replica in a LevelDB directory (docs/internals/storage.md).  Any batch
// may add runs, notes and summaries, which are kinds of records that older formats lack.  So if the
// stored format is below 4, the caller must raise it in its first batch.
//
// Every call may block on file I/O.  The only background work is what LevelDB passes to
// Env::Schedule().  A call waits for that work in two cases: when a second memtable fills up before
// the first is written, and for a compaction after deletions.  No iterator outlives a call.
//
// Calls come from three lanes, which are queues of disk jobs that run concurrently: one for
// writes, one for reads, and one for deletions.
//
// The store notes the damage that it finds (damage_note.h).  While that note exists, open() checks
// the whole directory before it changes anything.
class LevelDbStore : public ReplicaStore {
 public:
  // `env` must outlive the store.  In production and in the simulator it is a DirectorySyncingEnv
  // (files/directory_syncing_env.h), which makes file names durable.  Without one, a power failure
  // may lose acknowledged writes.
  LevelDbStore(leveldb::Env& env, std::string path, LevelDbOptions options = {});

  ~LevelDbStore() override;

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;

  // Syncs the deletions, although ReplicaStore does not require that.  As a result, an unfinished
  // batch is always at the very end of its write-ahead log, which is how Database (database.h)
  // distinguishes it from damage.
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;
  StoreResult<bool> free_below(Position bound,
                               std::size_t records_max,
                               std::size_t bytes_max) override;
  StoreResult<Scrubbed> scrub(Position end, std::size_t bytes_max) override;

  // Fails with kCorrupt if a file in use was removed, emptied or replaced; the store then takes no
  // more writes.  Call it on the lane for reads.  It also works after an error.  Requires: open()
  // succeeded.
  StoreResult<void> look_at_files(Look how);

  // Writes what LevelDB has in memory into a table.  It also works after damage was found.
  StoreResult<void> flush();

  // Closes the database, and writes the file STATE if the state is known (known_state.h).  It also
  // works after an error.  Requires: no other call runs or follows.
  void close();

  // Returns one message for each unfinished write that open() skipped.  Requires: open() succeeded.
  const std::vector<std::string>& notes() const { return notes_; }

  // See ReadWatchEnv.
  std::vector<std::string> recent_tables() const { return reads_.recent_tables(); }

  // Checks the derived state against its source (protocol/env/amount.h).
  // It takes no lock, so no other thread may use the store.
  void check_state() const;

 protected:
  // Returns true if the store has been opened, and has had no error.
  bool is_sound() const;

 private:
  struct Erasing;

  StoreResult<void> alive() const;
  // Returns the real result of a LevelDB call that returned `said`.  `env_` hides file errors from
  // LevelDB (files/fail_stop_env.h), so the result is the hidden error if there is one, else
  // `said`.
  leveldb::Status outcome(const leveldb::Status& said) const;
  tl::unexpected<StoreError> die(StoreError error);
  tl::unexpected<StoreError> die(const leveldb::Status& status, std::string_view doing);
  StoreResult<void> check_noted_damage();
  StoreResult<std::optional<StateOutline>> recall_state();
  StoreResult<Restored> scan();
  void bypass_cache(bool is_on) const;
  RecordCursor cursor();
  ScrubPlace scrub_place() const;
  StoreResult<void> scrub_on(ScrubPlace& place, std::size_t bytes_max);
  StoreResult<void> scrub_records(ScrubPlace& place, std::size_t& budget);

  std::uint64_t wall_ms() const { return options_.wall_ms ? options_.wall_ms() : 0; }

  leveldb::Status collect(Position from, Erasing& erasing);
  StoreResult<void> erase_batch(Erasing& erasing);
  leveldb::Status begin_table();
  void lower_erase_from(Position position);
  std::uint64_t table_bytes_below(Position bound) const;
  void compact_if_due(Position bound);

  ReadWatchEnv reads_;
  // `device_` gives access to the real files, even after an error.  LevelDB uses `env_` instead,
  // which stops changing them at the first error.
  SyncedLengthsEnv device_;
  FailStopEnv env_;
  const std::string path_;
  const LevelDbOptions options_;
  std::unique_ptr<Database> database_;

  std::vector<std::string> notes_;
  bool was_closed_sound_ = false;
  // True if the checkpoint has given another state than the records, which is a bug.
  bool has_wrong_checkpoint_ = false;
  std::optional<Checkpoints> known_;

  LearnedMark learned_;

  // The following fields are used by the commit lane.
  Codec write_codec_;
  leveldb::WriteBatch write_batch_;
  std::string value_;
  std::unique_ptr<RunPacker> packer_;
  std::unique_ptr<NoteKeeper> keeper_;
  // True if the last batch had WriteBatch::apart set, a hint that its positions are far below those
  // of other batches.  The store begins a new LevelDB table file whenever this value changes, so
  // that distant positions do not share a file.
  bool apart_ = false;
  // The replica's status (such as recovering or voting) in the last metadata record, and whether
  // the last batch changed it.  After a change the store begins a new table, because the next
  // writes may be at distant positions.  For example, after its recovery a replica starts to vote
  // at positions far above those that it fetched.
  Status status_ = Status::kEmpty;
  bool status_changed_ = false;

  // Used by the lane for reads.
  Codec read_codec_;
  FileWatch watch_{device_, path_};
  // A scrub checks all records first, and then the files.  This is set during the second part.
  std::unique_ptr<FileScrub> file_scrub_;

  // The following fields are used by the lane for deletions.
  std::uint64_t erased_since_compaction_ = 0;
  // How many bytes of tables the last compaction left in the range of deleted positions.
  std::uint64_t left_by_compaction_ = 0;

  // The store has no record below this position.  The lanes for writes and for deletions both
  // update it.
  std::atomic<std::uint64_t> erase_from_ = 0;
  // The records below this position count as deleted.  A run (a record with several entries) that
  // reaches across it stays on the disk, but reads must leave out its lower part.  A mark
  // (learned_mark.h) may cover the votes there although they were never chosen.
  std::atomic<std::uint64_t> bound_ = 0;

  std::atomic<bool> dead_ = false;
  mutable std::mutex mutex_;
  // The error that stopped the store.  Guarded by mutex_.
  std::optional<StoreError> first_error_;
  // Guarded by mutex_.
  ScrubPlace scrub_;
};

}  // namespace holdfast::storage
