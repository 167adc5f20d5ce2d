#pragma once

// What a member knows of its store without reading it, and the file STATE, which keeps that
// knowledge while the member is stopped (docs/internals/storage.md, Repair).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "protocol/model/replica_store.h"
#include "protocol/model/run_map.h"

#include "storage/files/log_file.h"

namespace holdfast::storage {

class SyncedLengthsEnv;

inline constexpr const char* kStateName = "STATE";

// Everything that a store holds, except the records of learned positions.
struct KnownState {
  Metadata metadata;
  Begin begin;
  IntervalSet learned;
  // The records that are not learned, in ascending order.
  std::vector<Action> unlearned;
  // The store's mark (learned_mark.h).  It is 0 in the file of an earlier release.
  Position learned_below{};

  static KnownState of(const Restored& restored, Position learned_below = {}) {
    return {restored.metadata, restored.begin, restored.learned, restored.unlearned, learned_below};
  }

  // Returns the learned positions, and those that an earlier rebuild has lost.
  IntervalSet chosen() const;

  bool operator==(const KnownState&) const = default;
};

// A KnownState that names its *open* records, which are those that are not learned, only by their
// positions.  So it is small however many entries are in flight.
struct StateOutline {
  // `unlearned` has only the votes for truncations.
  KnownState state{};
  IntervalSet open{};

  void add_open(const RecordRun& run);
};

// Returns the beginning of the log according to `action`, if that is a learned truncation.
std::optional<Begin> begin_made_by(const Action& action);

// Keeps a KnownState up to date with the successful writes of a store.
class StateTracker {
 public:
  explicit StateTracker(KnownState state);

  void apply(const WriteBatch& batch, Position learned_below);

  KnownState state() const;
  StateOutline outline() const;

  bool is_learned(Position position) const { return state_.learned.contains(position); }

  Status status() const { return state_.metadata.status; }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const { unlearned_.check_state(); }

 private:
  // KnownState::unlearned is not kept here; those records are in `unlearned_`.
  KnownState state_;
  RunMap unlearned_;
};

// encode_state() appends to `out`.  decode_state() returns nullopt if the bytes are malformed.
void encode_state(const KnownState& state, std::string& out);
std::optional<KnownState> decode_state(std::string_view bytes);

// A *sealed* file has a first line that names its kind, its contents, and a checksum of both.
// read_sealed() returns "" if the file is missing or damaged, and fails if the device refuses it.
leveldb::Status write_sealed(leveldb::Env& env,
                             const std::string& path,
                             std::string_view first_line,
                             std::string_view contents);
StoreResult<std::string> read_sealed(leveldb::Env& env,
                                     const std::string& directory,
                                     std::string_view name,
                                     std::string_view first_line);

struct StateFile {
  KnownState state;
  // LevelDB's files in use, and the synced size of each log by its number.
  Manifest files;
  std::map<std::uint64_t, std::uint64_t> log_bytes;
};

// Writes and syncs the file.  Requires: the database is closed.
leveldb::Status write_state(leveldb::Env& env, const std::string& directory, const StateFile& file);

// The same, with the files that `device` has seen.  Does nothing if the database was never open.
leveldb::Status save_state(SyncedLengthsEnv& device,
                           const std::string& directory,
                           KnownState state);

// Returns nullopt if the file is missing or damaged, or if the database has been opened since the
// file was written.  Fails if the device refuses to read the file.
StoreResult<std::optional<StateFile>> read_state(leveldb::Env& env, const std::string& directory);

// Fails with kCorrupt if a log has fewer intact bytes than `file` says.
StoreResult<void> check_logs(leveldb::Env& env,
                             const std::string& directory,
                             const StateFile& file);

}  // namespace holdfast::storage
