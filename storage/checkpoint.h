#pragma once

// The file CHECKPOINT lets a member that has crashed know its state without reading a table
// (docs/internals/storage.md, Repair).  It has the state at the start of a write-ahead log, and the
// logs have every later write.

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "protocol/codec/codec.h"

#include "storage/files/synced_lengths_env.h"
#include "storage/known_state.h"

namespace holdfast::storage {

inline constexpr const char* kCheckpointName = "CHECKPOINT";

// Writes and syncs the file.  Requires: `outline` has every write of the logs below number `log`.
leveldb::Status write_checkpoint(leveldb::Env& env,
                                 const std::string& directory,
                                 const StateOutline& outline,
                                 std::uint64_t log);

struct Replayed {
  StateOutline outline;
  // The open records that the logs have.  The others are in tables.
  std::map<Position, Action> records;
  // See StateFile.
  Manifest files;
  std::map<std::uint64_t, std::uint64_t> log_bytes;
};

// Adds the write-ahead logs to the checkpoint.  Returns nullopt if the file is missing or damaged,
// or if a log that it needs is retired.  The result counts only if Database::open() accepts the
// logs.  Fails if the device refuses a read.
StoreResult<std::optional<Replayed>> replay_checkpoint(leveldb::Env& env,
                                                       const std::string& directory,
                                                       const RunPart& wanted);

// Follows the writes of an open store, and gives each new write-ahead log a checkpoint.  Any lane
// may call save_if_due().
class Checkpoints {
 public:
  // The arguments must outlive this object.
  Checkpoints(SyncedLengthsEnv& env, const std::string& directory, KnownState state)
      : env_(env),
        directory_(directory),
        tracker_(std::move(state)) {}

  // Call these two around each write.  After a write that fails, no checkpoint is written any more.
  void before_write();
  void after_write(const WriteBatch& batch, Position learned_below);

  // Writes a checkpoint if a log has begun since the last one.  After an error the file is invalid,
  // or still has the last checkpoint.
  leveldb::Status save_if_due();

  // Requires: no other call runs.
  const StateTracker& tracker() const { return tracker_; }

 private:
  SyncedLengthsEnv& env_;
  const std::string& directory_;
  // Guards the other fields, and is never held during I/O.
  std::mutex mutex_;
  StateTracker tracker_;
  std::uint64_t saved_log_ = 0;
  bool is_writing_ = false;
  bool is_saving_ = false;
};

}  // namespace holdfast::storage
