#pragma once

// These two judges check that a cluster becomes healthy in time, and stays so.  They must know what
// the world does at each moment, so their checks are in scenarios/cluster/recovery_watch.cc.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRecoveryTime{
    .name = "recovery_time",
    .modality = Modality::kEventually,
    .failure = FailureClass::kLiveness,
    .statement =
        "whenever the faults in force leave a sound quorum, it elects and appends, and each sound "
        "machine starts, catches up and votes, within a time that follows from the settings, the "
        "links, the disks and the bytes left to move",
    .reference = "docs/internals/default-run.md, Recovery time",
};

inline constexpr PropertyInfo kSteady{
    .name = "steady",
    .failure = FailureClass::kLiveness,
    .statement = "a sound coordinator that reaches a sound quorum keeps its role, or hands it over",
    .reference = "docs/internals/default-run.md, Recovery time",
};

}  // namespace holdfast::properties
