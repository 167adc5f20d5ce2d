#pragma once

// The combined state of a store's learned records.  A start builds it from a summary and from
// records; the running store adds what it writes, and makes the next summary from it.

#include "protocol/model/store_notes.h"

namespace holdfast::storage {

class LearnedState {
 public:
  // Keeps the keys of at least the last `key_positions` positions.
  explicit LearnedState(std::size_t key_positions, StoreSummary summary = {});

  // Records may come in any order, and more than once.  Requires: action.learned.
  void add(const Action& action);

  const Begin& begin() const { return state_.begin; }

  // Leaves StoreSummary::learned_below to the caller.
  StoreSummary summary() const;

 private:
  void raise_begin(const Action& action, Position begin);

  // Without the keys.
  StoreSummary state_;
  KeyTable keys_;
};

}  // namespace holdfast::storage
