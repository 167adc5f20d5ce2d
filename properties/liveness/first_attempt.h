#pragma once

// This judge checks that calls in a healthy cluster succeed at the first attempt.  All other calls
// of a simulated run are retried, which would hide a needless failure.  The calls and their time
// limits are in scenarios/cluster/first_attempts.cc.  They are made only in runs without simulated
// clients.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kFirstAttempt{
    .name = "first_attempt",
    .failure = FailureClass::kLiveness,
    .statement =
        "in a healed cluster at rest, an append, and then await(), barrier() or catchup() at each "
        "machine, succeed at the first attempt, within a time that follows from the settings",
    .reference = "docs/internals/default-run.md, First attempts",
};

}  // namespace holdfast::properties
