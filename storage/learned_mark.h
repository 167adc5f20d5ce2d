#pragma once

// Avoids writing a record twice.  A replica stores each vote (a value that it accepted) in a
// record.  When the replica learns that the value is chosen, the record is not rewritten with the
// flag `learned`.  Instead, a later record or a note carries a mark, which says up to which
// position the stored votes are learned, that is, known to be chosen (docs/internals/storage.md).
// The mark is said to cover those votes.  A record with the flag `alone` is exempt from all marks.
//
// A record at position q may carry a mark M <= q + 1.  The mark states that every record below
// position M holds the value learned at its position, unless that record is `alone` or has no
// value.  The statement is true when the mark is written, because any records that must change to
// make it true are written in the same atomic batch.  It stays true for these reasons:
//   - A learned value never becomes unlearned, and never changes.
//   - A vote that is written below the highest mark so far gets the flag `alone`.
//   - A record that may replace another at its position q carries the highest mark so far, capped
//     at q + 1.  Its mark is therefore at least the mark of the replaced record.
//   - Records are deleted from the lowest position up, so the mark of a deleted record covers no
//     remaining record.

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"
#include "protocol/model/run_map.h"

namespace holdfast::storage {

inline bool is_learned(const Action& stored, const RecordMark& mark, Position learned_below) {
  return stored.learned || (!mark.alone && stored.value && stored.position < learned_below);
}

class LearnedMark {
 public:
  // Initializes the object from the records found when the store is opened.  `votes` are the votes
  // that no mark covers; their payloads may be missing.  `whole` supplies the complete records,
  // with payloads, for some of those votes; any other records in it are ignored.  `end` is the
  // highest position with a record, and `below` is the highest mark.
  void restore(const std::vector<Action>& votes,
               const std::vector<Action>& whole,
               std::optional<Position> end,
               Position below);

  // A run that must be written, and the mark to store with it.
  struct Written {
    const RecordRun* run;
    RecordMark mark;
  };

  // Returns the runs that must be written for `batch`.  A run is left out if it only declares
  // stored votes to be learned, and a mark in the result covers these votes.  The result is valid
  // until the next call.  Call became_durable() once the batch is durable.  `first` is a position
  // below which the store has no records.
  // No record is written only to carry the mark; needs_note() says if a note must carry it.
  const std::vector<Written>& plan(const WriteBatch& batch, Position first);
  void became_durable();

  // These three describe the store with the batch that was planned last.
  bool needs_note() const { return needs_note_; }

  Position below() const { return below_; }

  std::optional<Position> end() const { return end_; }

  // Returns the highest durable mark.  It may be called from any thread, and the result applies to
  // records that are read from the store after the call.
  Position durable_below() const { return {durable_below_.load(std::memory_order_acquire)}; }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  bool confirms_vote(const RecordRun& run);
  Position first_vote_or_end() const;

  // The stored votes that no mark covers yet.
  RunMap votes_;
  std::optional<Position> end_;
  // The highest mark so far, including that of the batch being written.
  Position below_;
  bool needs_note_ = false;
  std::vector<Written> written_;
  std::vector<const RecordRun*> confirmed_;

  std::atomic<std::uint64_t> durable_below_ = 0;
};

}  // namespace holdfast::storage
