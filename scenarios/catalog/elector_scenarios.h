#pragma once

// Scenarios in which members elect a coordinator automatically (protocol/paxos/elector.h).  Each
// sets limits for the judge `steady`, which checks how often the coordinator changes and how long
// there is none.  Each draw_...() function generates the plan of one scenario from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Injects only faults that should not cause an election.  The whole run may have only one election.
RunPlan draw_elector_steady(std::uint64_t seed, sim::Profile profile);

// Cuts links, but always leaves the coordinator a quorum.  The whole run may have only one
// election.
RunPlan draw_elector_partial_partition(std::uint64_t seed, sim::Profile profile);

// The coordinator's machine fails, and another member must take over within leaderless_bound().
RunPlan draw_elector_failover(std::uint64_t seed, sim::Profile profile);

// The preferred coordinator fails and comes back, which may cause two or three elections each time.
RunPlan draw_elector_preference(std::uint64_t seed, sim::Profile profile);

// Returns how long a cluster with a running quorum may be without a coordinator
// (docs/internals/protocol.md, 10).
Duration leaderless_bound(const ClusterOptions& options);

}  // namespace holdfast::scenarios
