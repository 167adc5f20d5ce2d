#pragma once

// Avoids writing a record twice.  A replica stores each vote (a value that it accepted) in a
// record.  When the replica learns that the value is chosen, the record is not rewritten with the
// flag `learned`.  Instead, a later record at a higher position carries a mark, which says up to
// which position the stored votes are learned, that is, known to be chosen
// (docs/internals/storage.md).  The mark is said to cover those votes.  A record with the flag
// `alone` is exempt from all marks.
//
// A record at position q may carry a mark M <= q + 1.  The mark states that every record below
// position M holds the value learned at its position, unless that record is `alone` or has no
// value.  The statement is true when it is written, because it is in the same batch as the records
// that make it true.  It stays true for these reasons:
// - A learned value never becomes unlearned, and never changes.
// - A vote that is written below the highest mark so far gets the flag `alone`.
// - A record that may replace another at its position q carries the highest mark so far, capped at
//   q + 1.  Its mark is therefore at least the mark of the replaced record.
// - Records are deleted from the lowest position up, so the mark of a deleted record covers no
//   remaining record.

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/codec/codec.h"
#include "protocol/model/position_map.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

inline bool is_learned(const Action& stored, const RecordMark& mark, Position learned_below) {
  return stored.learned || (!mark.alone && stored.value && stored.position < learned_below);
}

class LearnedMark {
 public:
  // Initializes the object from the records found when the store is opened.  `votes` are the votes
  // that no mark covers, with or without their payloads.  `whole` has the complete records of some
  // of those votes, and may have other records too.  `end` is the highest position with a record,
  // and `below` is the highest mark.
  void restore(const std::vector<Action>& votes,
               const std::vector<Action>& whole,
               std::optional<Position> end,
               Position below);

  // An action (the contents of one position's record) of a batch that must be written, and the mark
  // to store in its record.
  struct Written {
    const Action* action;
    RecordMark mark;
  };

  // Returns the actions of `batch` that must be written: all except those whose stored vote a mark
  // now covers.  The result is valid until the next call.  Call became_durable() once the batch is
  // durable.  `first` is a position below which the store has no records.
  const std::vector<Written>& plan(const WriteBatch& batch, Position first);
  void became_durable();

  // Returns the highest durable mark.  It may be called from any thread, and the result applies to
  // records that are read from the store after the call.
  Position durable_below() const { return {durable_below_.load(std::memory_order_acquire)}; }

 private:
  bool confirms_vote(const Action& action) const;
  Position first_vote_or_end() const;

  // The stored votes that no mark covers yet.
  PositionMap<Action> votes_;
  std::optional<Position> end_;
  // The highest mark so far, including that of the batch being written.
  Position below_;
  std::vector<Written> written_;
  std::vector<const Action*> confirmed_;

  std::atomic<std::uint64_t> durable_below_ = 0;
};

}  // namespace holdfast::storage
