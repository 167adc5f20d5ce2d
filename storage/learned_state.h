#pragma once

// The combined state of a store's learned records.  When the store is opened, this is built from
// the newest summary (a stored copy of this state) and from the records that the summary does not
// cover.  The running store adds what it writes, and makes the next summary from the result.

#include "protocol/model/store_notes.h"

namespace holdfast::storage {

class LearnedState {
 public:
  // Keeps the idempotency keys of at least the last `key_positions` positions.
  explicit LearnedState(std::size_t key_positions, StoreSummary summary = {});

  // Records may come in any order, and more than once.  Requires: they are learned.
  void add(const RecordRun& run);

  const Begin& begin() const { return state_.begin; }

  // Leaves StoreSummary::learned_below to the caller.
  StoreSummary summary() const;

 private:
  void raise_begin(const Action& action, Position begin);

  // The idempotency keys are not kept here, but in `keys_`.
  StoreSummary state_;
  KeyTable keys_;
};

}  // namespace holdfast::storage
