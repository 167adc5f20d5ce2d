#pragma once

// Computes the state of a replica from its stored records when a store is opened.

#include <optional>
#include <string>
#include <vector>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

#include "storage/learned_state.h"
#include "storage/record_check.h"

namespace holdfast::storage {

// Builds a Restored (protocol/model/replica_store.h) from records that are added one by one.  Each
// record is an Action: the state of one log position, such as a vote (an accepted value).  A record
// may also carry a mark, which is a position.  The mark declares the votes below that position to
// be learned, that is, known to be chosen (learned_mark.h).
class Restorer {
 public:
  // Keeps the idempotency keys of at least the last `key_positions` positions.  The records that
  // `summary` lists as learned need not be added.
  explicit Restorer(std::size_t key_positions, StoreSummary summary = {});

  Restorer() : Restorer(Restored::kKeyPositionsMax) {}

  // Adds one record, with or without its payload.  If the record is not learned, it appears in
  // Restored::unlearned exactly as it is passed here.  Requires: positions ascend from call to
  // call.
  void add(const Action& action, const RecordMark& mark = {});

  // Adds a record of any kind.  A summary among them is passed over.
  void add(const StoredRecord& record);

  // Returns the state of the replica.  Its metadata is `metadata`, updated with the fields that the
  // newest note (a small bookkeeping record) holds.
  Restored take(Metadata metadata) const;

  // The metadata record and the newest note among the added records.
  const std::optional<Metadata>& metadata() const { return metadata_; }

  const std::optional<StoreNote>& note() const { return note_; }

  const LearnedState& learned() const { return learned_; }

  // Returns the highest mark in the records so far.
  Position learned_below() const { return learned_below_; }

  // Returns the records that are not learned, as they were passed to add(), including those at
  // truncated positions.  Records to which marks do not apply (RecordMark::alone) are left out.
  const std::vector<Action>& votes() const { return votes_; }

 private:
  void take_mark(Position learned_below, std::uint64_t count);

  // Holds only `first`, `end`, and the unlearned records to which marks do not apply.  take() adds
  // the rest.
  Restored restored_;
  std::optional<Metadata> metadata_;
  std::optional<StoreNote> note_;
  Position learned_below_;
  LearnedState learned_;
  // The highest RecordMark::count so far.
  std::uint64_t count_ = 0;
  // The actions that are not flagged as learned and that no mark has covered so far, in ascending
  // order.
  std::vector<Action> votes_;
};

}  // namespace holdfast::storage
