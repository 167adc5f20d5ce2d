#pragma once

// Simulator scenarios in which only one rule of the protocol prevents the loss of an entry, or the
// wrongful initialisation of a new log.  The fully random scenario (`swarm`) injects the same
// faults, but hardly ever in the order that tests the rule.  Each function generates the plan
// (settings, faults and operations) of one run of its scenario from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Tests the rule for how many other members must answer before a member can recover from the loss
// of its disk.  After some disks are lost, only one member still holds a certain entry.  The
// recovering members cannot reach that member, but can reach all the others.
RunPlan draw_last_witness(std::uint64_t seed, sim::Profile profile);

// Disks are lost during the cluster's first start, before some members have come up.
RunPlan draw_first_start_lost_disk(std::uint64_t seed, sim::Profile profile);

// A member learns that some positions have been truncated, and skips them.  Only afterwards does it
// receive delayed Paxos messages that decide those positions.
RunPlan draw_late_fill(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
