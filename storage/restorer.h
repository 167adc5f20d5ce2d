#pragma once

// Computes the state of a replica from its stored records when a store is opened.

#include <optional>
#include <string>
#include <vector>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// Builds a Restored (protocol/model/replica_store.h) from records that are added one by one.  Each
// record is an Action: the state of one log position, such as a vote (an accepted value).  A record
// may also carry a mark, which is a position.  The mark declares the votes below that position to
// be learned, that is, known to be chosen (learned_mark.h).
class Restorer {
 public:
  // Adds one record, with or without its payload.  If the record is not learned, it appears in
  // Restored::unlearned exactly as it is passed here.  Requires: positions ascend from call to
  // call.
  void add(const Action& action, const RecordMark& mark = {});

  Restored take(Metadata metadata);

  // Returns the highest mark in the records so far.
  Position learned_below() const { return learned_below_; }

  // Returns the records that are not learned, as they were passed to add(), including those at
  // truncated positions.  Records to which marks do not apply (RecordMark::alone) are left out.
  const std::vector<Action>& votes() const { return votes_; }

 private:
  void raise_begin(const Action& action, Position begin);
  void close_run();
  void add_learned(const Action& action);
  void learn_votes();

  Restored restored_;
  FilledPositions filled_;
  // The current run of consecutive learned positions.  Adding a whole run to the set of learned
  // positions is cheaper than adding each position.
  std::optional<Interval> run_;
  KeyTable keys_{Restored::kKeyPositionsMax};
  Position learned_below_;
  // The highest RecordMark::count so far.
  std::uint64_t count_ = 0;
  // The position of the record that determined restored_.begin, the first position that is not
  // truncated.
  Position made_from_;
  // The actions that are not flagged as learned and that no mark has covered so far, in ascending
  // order.
  std::vector<Action> votes_;
};

}  // namespace holdfast::storage
