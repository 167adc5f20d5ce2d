#pragma once

// LogImage is a replica's in-memory view of its log.  It is updated as soon as a change is made,
// before the change is durable, and the next request is answered from it.  It does no I/O and never
// waits.
//
// A position is *learned* if the replica knows its chosen value.  `begin` is the first position
// that is not truncated, and `end` is the highest position that has a record.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/env/amount.h"
#include "protocol/env/state_hash.h"

#include "protocol/model/interval_set.h"
#include "protocol/model/key_table.h"
#include "protocol/model/metadata.h"
#include "protocol/model/replica_store.h"
#include "protocol/model/run_map.h"
#include "protocol/replica/acceptor.h"

namespace holdfast {

class LogImage {
 public:
  // `cached_max` and `cached_bytes_max` limit the number and the total size of the learned, durable
  // records that stay in memory to answer late requests.  The idempotency keys of learned entries
  // are remembered for at least the last `key_positions` positions.
  LogImage(std::size_t cached_max,
           std::size_t key_positions,
           std::size_t cached_bytes_max = SIZE_MAX)
      : keys_(key_positions),
        cached_positions_(cached_max),
        cached_bytes_(cached_bytes_max) {}

  void restore(Restored restored);

  Metadata& metadata() { return metadata_; }

  const Metadata& metadata() const { return metadata_; }

  const Begin& begin() const { return begin_; }

  // Returns the highest position that has a record, or nullopt if the log is empty.
  std::optional<Position> end() const { return end_; }

  // Returns the end that the acceptor reports in its replies.  An empty log reports 0, so that the
  // first coordinator writes a no-op at position 0.
  Position voting_end() const { return end_.value_or(Position{0}); }

  bool learned(Position p) const { return learned_.contains(p); }

  // Returns true if `p` is neither learned nor truncated.
  bool missing(Position p) const { return p >= begin_.position && !learned_.contains(p); }

  // The missing positions that were learned here before damage destroyed their records.
  const IntervalSet& lost() const { return lost_; }

  // Passes over the lost positions that lie below an entry with a time, and returns false if that
  // changes nothing.  They stay missing, but are no longer *needed*: elections and barriers do not
  // wait for them.  A later loss must be needed, because the next entry's time follows from it.
  bool pass_lost();

  bool is_passed(Position p) const { return p < passed_below_ && lost_.contains(p); }

  Position passed_below() const { return passed_below_; }

  // Like first_missing() and missing(), from the start of the log, but without passed positions.
  Position first_needed(Position from = {}) const;
  std::vector<Interval> needed(Position to, std::size_t limit) const;

  // Returns the lowest missing position that is >= from.
  Position first_missing(Position from) const;

  // Returns the missing positions in [from, to], as at most `limit` intervals.
  std::vector<Interval> missing(Position from, Position to, std::size_t limit) const;

  // Returns the record at `p` if it is in memory.  Memory holds all records that are not learned or
  // not yet durable, and a cache of the others.
  std::optional<Action> find(Position p) const;

  // The records in memory, as runs.
  const RunMap& runs() const { return entries_; }

  // Returns the records in [from, to] that are in memory, in ascending order.
  std::vector<Action> in_memory(Position from, Position to) const;

  // Returns true if `p` has a learned record that is on disk but not in memory.
  bool on_disk_only(Position p) const { return learned_.contains(p) && !entries_.find(p); }

  // Returns true if all positions of `run`, which begins at `first`, are in the same state, so that
  // a decision for the first holds for all.  Either they are all empty, or they form one run with
  // these entries.
  bool is_uniform(Position first, const EncodedRunPtr& run) const;

  // See RunMap::dissolve().
  bool dissolve(Position from, Position to) { return entries_.dissolve(from, to); }

  // Returns true if on_disk_only() is true for any position in [from, to].
  bool learned_on_disk(Position from, Position to) const;

  std::vector<Interval> learned_intervals() const { return learned_.list(); }

  // Returns the learned positions in [from, to].
  std::vector<Interval> learned_within(Position from, Position to) const;

  // Returns the state that the acceptor needs to answer a request for position `p`.  Pass nullopt
  // for a promise request that has no position.
  // Requires: not on_disk_only(p).
  AcceptorView view(std::optional<Position> p) const;

  // Stores promises or votes.  Requires: no position is learned or below `begin`.
  void put(const RecordRun& run);

  // Stores learned records.  Requires: no position is learned yet, or below `begin`.
  void learn(const RecordRun& run);

  // Raises `end` to at least `p` without storing a record.  Used for the record that marks a
  // truncated prefix, which will lie below `begin` once it is durable.
  void raise_end(Position p);

  // The keys of learned entries, also of some that are truncated.
  const KeyTable& keys() const { return keys_; }

  // Returns the stamp (time and cumulative size) of the last learned entry that has one.
  const Stamp& last_stamp() const { return last_stamp_.stamp; }

  // See FilledPositions (protocol/model/replica_store.h).
  const IntervalSet& filled() const { return filled_.positions; }

  // Returns true if any position above `p` is learned, lost, truncated, or promised to a ballot
  // above `ballot`.
  bool overtaken(Position p, Ballot ballot) const;

  // Returns the votes under `ballot` that are not learned, in the runs that begin at or below
  // `upto`.
  std::vector<RecordRun> accepted_at(Ballot ballot, Position upto) const;

  // Call when `run` has reached the disk, so that it may be dropped from memory.  A record that is
  // not learned stays in memory regardless.
  void became_durable(const RecordRun& run);

  // Returns true if the disk already records that position `p` is learned.
  bool is_durable(Position p) const { return on_disk_only(p) || cached_.contains(p); }

  // Truncates the log so that it starts at `begin`.  Requires: `begin` is above the current
  // begin().
  void move_begin(const Begin& begin);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  void set(const RecordRun& run);
  void drop_cached(Position from, Position to);

  Metadata metadata_;
  Begin begin_;
  std::optional<Position> end_;
  IntervalSet learned_;
  IntervalSet lost_;
  Position passed_below_;
  KeyTable keys_;
  LastStamp last_stamp_;
  FilledPositions filled_;
  RunMap entries_;
  // The learned and durable positions that `entries_` still holds as a cache.  The lowest go first.
  IntervalSet cached_;
  Amount cached_positions_;
  Amount cached_bytes_;
};

}  // namespace holdfast
