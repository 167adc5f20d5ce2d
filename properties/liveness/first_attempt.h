#pragma once

// This judge checks calls that are not repeated.  The calls and their limits are in
// scenarios/cluster/first_attempts.cc.  They are made only in runs without clients.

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
