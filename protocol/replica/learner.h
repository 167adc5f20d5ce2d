#pragma once

// The learner's side of Paxos, as pure functions: they decide what a replica does when it is told
// that a value is chosen.  `begin` is the first position of the log that is not truncated.  An
// *action* is a replica's record for one position, and it is *learned* once its value is known to
// be chosen.

#include <cstdint>
#include <optional>

#include "protocol/model/messages.h"
#include "protocol/model/replica_store.h"

namespace holdfast {

struct LearnerView {
  Begin begin;
  // True if the replica has already learned the position.
  bool learned = false;
};

enum class LearnStep : std::uint8_t {
  // Drop the action, because its position is truncated.  Storing it would bring back a deleted
  // record (difference D10 in docs/internals/origins.md).
  kDrop,
  kKnown,  // Do nothing, because the position is already learned, and a chosen value never changes.
  kStore,  // Learn the action.  It may be written later, with the next batch of disk writes.
  // Like kStore, but the action truncates the log.  It must be durable before the new `begin`
  // becomes visible.
  kStoreBegin,
};

// Requires: action.learned.
[[nodiscard]] LearnStep on_learned(const LearnerView& view, const Action& action);

}  // namespace holdfast
