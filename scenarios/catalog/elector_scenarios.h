#pragma once

// Simulator scenarios in which members elect a coordinator (a leader) automatically; see
// protocol/paxos/elector.h.  Each draw_...() function generates the plan (settings, faults and
// operations) of one run from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Injects only faults that should not cause an election.
RunPlan draw_elector_steady(std::uint64_t seed, sim::Profile profile);

// Cuts links, but always leaves the coordinator connected to a quorum.
RunPlan draw_elector_partial_partition(std::uint64_t seed, sim::Profile profile);

// The coordinator is killed or loses power, and another member must take over.  Three members have
// round trips of up to 300 ms.
RunPlan draw_elector_failover(std::uint64_t seed, sim::Profile profile);

// The member that is configured as the preferred coordinator fails and comes back, which may cause
// two or three elections each time.
RunPlan draw_elector_preference(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
