#pragma once

// The interface between a replica and its stable storage.  Every call blocks, so it may be made
// only inside a job that was submitted to the Disk (protocol/env/disk.h).  A position and its
// record are *learned* when the replica knows that the value there is chosen.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/model/action.h"
#include "protocol/model/interval_set.h"
#include "protocol/model/key_table.h"
#include "protocol/model/messages.h"
#include "protocol/model/metadata.h"
#include "protocol/model/record_run.h"

namespace holdfast {

// A storage failure.  Every kind stops the node, because after a failed write or sync the contents
// of the disk are unknown, and the node could not reply truthfully.
struct StoreError {
  enum class Kind : std::uint8_t {
    kIo,       // The device or the file system failed.
    kFull,     // The disk is full.
    kCorrupt,  // A record or file is damaged.
    kLocked,   // Another process has the directory open.
    // The directory is not a log directory, or is that of another log, another member or an
    // incompatible release.
    kForeign,
    // Another member has learned a different value for a position learned here, or the members
    // have another log.
    kConflict,
  };

  // Marks the errors that code must tell from others of their kind.
  enum class Cause : std::uint8_t {
    kNone,
    kStateMachine,   // The state machine or the service has stopped the member (Host::stop).
    kWrongSummary,   // The summary of the log disagrees with its records, which is a bug.
    kTooFewMembers,  // Damage is not repaired, because too few other members have the entries.
  };

  Kind kind = Kind::kIo;
  // A message that names the directory, the affected record if it is known, and what to do.
  std::string text;
  // The errno of the system call that failed, or 0.
  int error_number = 0;
  Cause cause = Cause::kNone;
};

template <typename T>
using StoreResult = tl::expected<T, StoreError>;

// Returns the position below which records can be deleted.  The record that set `begin` must
// survive.  It lies at begin - 1 or above, unless it is a TRUNCATE written by Mesos, which can name
// a position above its own.
inline Position garbage_bound(const Begin& begin) {
  if (begin.position == Position{0}) return Position{0};
  return std::min(begin.position.previous(), begin.made_at.value_or(Position::max()));
}

// Returns the record with which a replica skips a prefix that another replica has truncated: a
// learned tombstone (a NOP that marks a truncation) at begin - 1.  `begin` is the start of the
// other replica's log.  Returns nullopt if `begin` is not above `local`, the start of this
// replica's log.
[[nodiscard]] inline std::optional<Action> tombstone_for(const Begin& begin, const Begin& local) {
  if (begin.position <= local.position) return std::nullopt;
  Value value = Value::nop();
  value.tombstone = true;
  value.begin_at = begin.made_at;
  // A tombstone is a learned NOP that stands for a truncated prefix of the log.  Its ballots decide
  // nothing, because no replica votes at a truncated position.  They are 1 because readers of the
  // format expect a record with a value to have ballots.
  return Action{.position = begin.position.previous(),
                .promised = Ballot{1},
                .performed = Ballot{1},
                .learned = true,
                .value = std::move(value)};
}

// Collects the positions at which an election may have replaced an append by a NOP.  The stamps of
// later entries may include the bytes of that append (protocol/server/stamp_search.h).
struct FilledPositions {
  IntervalSet positions;
  // The ballot of the last member list.  A coordinator follows each list with a NOP under the same
  // ballot.  That NOP replaces no append, so NOPs with this ballot are not collected.
  Ballot of_last_list;

  void note(const Action& learned) {
    const Value& value = *learned.value;
    if (value.type != ValueType::kNop || value.tombstone) return;
    if (value.list) of_last_list = learned.performed;
    // NOPs whose ballot has the round 0 are not collected either, because they come from a restore
    // or from Mesos, and not from an election.
    if (learned.performed != of_last_list && learned.performed.value >> Ballot::kRoundShift != 0)
      positions.add(learned.position, learned.position);
  }
};

// The state that a replica recovers from its data directory when opening it.
struct Restored {
  // `keys` covers at least this number of positions at the end of the log.
  static constexpr std::uint64_t kKeyPositionsMax = 1 << 16;

  Metadata metadata;
  Begin begin;
  // The highest position that has any record.  Absent if the log is empty.
  std::optional<Position> end;
  // The lowest position that has a record.  It may be below `begin` if the deletion of truncated
  // records was interrupted.
  std::optional<Position> first;
  // The positions >= begin.position that have a learned record.
  IntervalSet learned;
  // The records at positions >= begin.position that are not learned, sorted by position.
  std::vector<Action> unlearned;
  // The keys of the learned entries at positions >= begin.position, sorted by position.  Keys at
  // positions <= end - kKeyPositionsMax may be left out.
  std::vector<KeyedPosition> keys;
  // The stamp (time and cumulative size) of the last learned entry that has one.
  LastStamp last_stamp{};
  IntervalSet filled{};
  // If set, `keys` leaves out no key at this position or above.
  std::optional<Position> keys_from{};
};

// A set of changes that become durable atomically.
struct WriteBatch {
  std::optional<Metadata> metadata;
  // Complete records, at most one per position.  Each replaces the stored record of its position.
  std::vector<RecordRun> actions;
  // A hint that the batch holds many consecutive records whose positions are far below those of
  // other batches, as when a member fetches old entries.  A store that keeps sorted files, such as
  // LevelDB, can put these records into files of their own, which then need no merging.
  bool apart = false;
  // The directory's count of synced batches once this batch is written (protocol/model/lineage.h).
  // Requires: it is not below that of an earlier batch, and `metadata` has the same count.
  std::uint64_t count = 0;

  bool empty() const { return !metadata && actions.empty(); }

  // Returns the record of each position of `actions`.
  std::vector<Action> records() const {
    std::vector<Action> all;
    for (const RecordRun& run : actions)
      run.copy_to(all);
    return all;
  }
};

// The result of ReplicaStore::scrub().
struct Scrubbed {
  bool is_in_round = false;
  // The time within which every record was either checked or written.  Absent if the store does not
  // check its records.
  std::optional<Duration> age{};
};

// Stores the records of one replica.  At most one store may have a given directory open.
//
// After open() has succeeded, calls from different disk lanes (job queues, see protocol/env/disk.h)
// may come from different threads.  Calls from the same lane never overlap.  After any error, every
// later call fails.
class ReplicaStore {
 public:
  virtual ~ReplicaStore() = default;

  // Opens the directory, creating it if necessary, and finds the replica's state.  Must be called
  // exactly once, before any other function.
  virtual StoreResult<Restored> open() = 0;

  // Writes the batch, which is completely durable when the call returns.  After a crash during the
  // call, either the whole batch or none of it is stored.
  virtual StoreResult<void> write(const WriteBatch& batch) = 0;

  // Returns the records stored in [from, to], in ascending order.  Stops as soon as the total size
  // of the returned values reaches `bytes_max`.  Returns at least one record if the range has any.
  virtual StoreResult<std::vector<Action>> read(Position from,
                                                Position to,
                                                std::size_t bytes_max) = 0;

  // Deletes up to `records_max` records at positions below `bound`, lowest first, and returns the
  // number deleted.  A result below `records_max` means that no such records are left.  The
  // deletion is not synced: a crash may bring back deleted records, but no other records.
  // Requires: a durable record at or above `bound` says that all positions below `bound` are
  // truncated.
  virtual StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) = 0;

  // Like erase_below(), but may delete several batches of `records_max` records, up to about
  // `bytes_max` bytes, and then gives their disk space back.  Returns true if no records below
  // `bound` are left.
  virtual StoreResult<bool> free_below(Position bound,
                                       std::size_t records_max,
                                       std::size_t /*bytes_max*/) {
    return erase_below(bound, records_max).map([&](std::size_t n) { return n < records_max; });
  }

  // Continues the *scrub*, which checks all records in rounds.  Checks about `bytes_max` more
  // bytes, and fails if they are damaged.  If no round is in progress, begins one over the
  // positions up to `end`.  If `bytes_max` is 0, checks nothing and only reports the progress.
  virtual StoreResult<Scrubbed> scrub(Position /*end*/, std::size_t /*bytes_max*/) {
    return Scrubbed{};
  }
};

}  // namespace holdfast
