#pragma once

// Simulator scenarios in which only one rule of the protocol prevents the loss of an entry, or the
// wrongful initialisation of a new log.  The fully random scenario (`swarm`) has all of their
// faults, but hardly ever in the right order.  Each function generates the plan (settings, faults
// and operations) of one run of its scenario from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Tests the rule that says whose answers a member needs to recover from the loss of its disk.  Only
// one remaining member holds an entry, and the members that lost their disks are cut off from it
// but hear from all the others.
RunPlan draw_last_witness(std::uint64_t seed, sim::Profile profile);

// Disks are lost during the cluster's first start, before some members have come up.
RunPlan draw_first_start_lost_disk(std::uint64_t seed, sim::Profile profile);

// The messages that decide some positions reach a member only after it has skipped those positions
// as truncated.
RunPlan draw_late_fill(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
