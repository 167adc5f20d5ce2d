#pragma once

// Simulator scenarios in which members elect a coordinator (a leader) automatically; see
// protocol/paxos/elector.h.  Each sets limits on how often the coordinator changes and on how long
// there is none, which the simulator checks as the property `steady`.  Each draw_...() function
// generates the plan (settings, faults and operations) of one run from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Injects only faults that should not cause an election.  The whole run may have only one election.
RunPlan draw_elector_steady(std::uint64_t seed, sim::Profile profile);

// Cuts links, but always leaves the coordinator connected to a quorum.  The whole run may have only
// one election.
RunPlan draw_elector_partial_partition(std::uint64_t seed, sim::Profile profile);

// The coordinator is killed or loses power, and another member must take over.  Five members have
// leaderless_bound() for that.  Three members have round trips of up to 300 ms, and must take over
// within two election timeouts and seven round trips.
RunPlan draw_elector_failover(std::uint64_t seed, sim::Profile profile);

// The member that is configured as the preferred coordinator fails and comes back, which may cause
// two or three elections each time.
RunPlan draw_elector_preference(std::uint64_t seed, sim::Profile profile);

// Returns how long a cluster with a running quorum may be without a coordinator
// (docs/internals/protocol.md, section 10).
Duration leaderless_bound(const ClusterOptions& options);

}  // namespace holdfast::scenarios
