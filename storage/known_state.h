#pragma once

// What a member knows of its store without reading it, and the file STATE, which keeps that
// knowledge while the member is stopped (docs/internals/storage.md, Repair).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "protocol/model/position_map.h"
#include "protocol/model/replica_store.h"

#include "storage/files/log_file.h"

namespace holdfast::storage {

inline constexpr const char* kStateName = "STATE";

// Everything that a store holds, except the records of learned positions.
struct KnownState {
  Metadata metadata;
  Begin begin;
  IntervalSet learned;
  // The records that are not learned, in ascending order.
  std::vector<Action> unlearned;

  static KnownState of(const Restored& restored) {
    return {restored.metadata, restored.begin, restored.learned, restored.unlearned};
  }

  // Returns the learned positions, and those that an earlier rebuild has lost.
  IntervalSet chosen() const;

  bool operator==(const KnownState&) const = default;
};

// Returns the beginning of the log according to `action`, if that is a learned truncation.
std::optional<Begin> begin_made_by(const Action& action);

// Keeps a KnownState up to date with the successful writes of a store.
class StateTracker {
 public:
  explicit StateTracker(KnownState state);

  void apply(const WriteBatch& batch);

  KnownState state() const;

  Status status() const { return state_.metadata.status; }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const { unlearned_.check_state(); }

 private:
  // KnownState::unlearned is not kept here; those records are in `unlearned_`.
  KnownState state_;
  PositionMap<Action> unlearned_;
};

struct StateFile {
  KnownState state;
  // LevelDB's files in use, and the synced size of each log by its number.
  Manifest files;
  std::map<std::uint64_t, std::uint64_t> log_bytes;
};

// Writes and syncs the file.  Requires: the database is closed.
leveldb::Status write_state(leveldb::Env& env, const std::string& directory, const StateFile& file);

// Returns nullopt if the file is missing or damaged, or if the database has been opened since the
// file was written.  Fails if the device refuses to read the file.
StoreResult<std::optional<StateFile>> read_state(leveldb::Env& env, const std::string& directory);

// Fails with kCorrupt if a log has fewer intact bytes than `file` says.
StoreResult<void> check_logs(leveldb::Env& env,
                             const std::string& directory,
                             const StateFile& file);

}  // namespace holdfast::storage
