#pragma once

// This judge checks that the cluster makes progress once faults have stopped.  The run itself makes
// the requests and waits for them (scenarios/run.cc).  No state of the members excuses a missed
// goal, because a bug can cause any state.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kProgress{
    .name = "progress",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "once a quorum is healed and no further fault occurs, every request to it completes within "
        "a bounded number of events",
    .reference =
        "docs/internals/proofs.md 1; Dwork, Lynch and Stockmeyer, Consensus in the Presence of "
        "Partial Synchrony",
};

}  // namespace holdfast::properties
