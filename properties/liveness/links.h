#pragma once

// These two judges check how members use links that are slow or distant.  They apply to runs with
// the setting judge.links, and their bounds are in properties/rules/link_bounds.h.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kTraffic{
    .name = "traffic",
    .failure = FailureClass::kLiveness,
    .statement =
        "a machine or reader receives, and a client sends, at most 1.3 bytes for each byte of "
        "entries; no request is repeated within a round trip; repeated writes go as runs; the "
        "window suits the bandwidth",
    .reference = "docs/internals/links.md",
};

inline constexpr PropertyInfo kTimely{
    .name = "timely",
    .failure = FailureClass::kLiveness,
    .statement =
        "an append takes the time of its bytes and a fixed number of round trips, and so do a "
        "read, a backup and a failover; a heartbeat does not wait behind entries",
    .reference = "docs/internals/links.md",
};

}  // namespace holdfast::properties
