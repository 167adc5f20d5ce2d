#pragma once

// Simulator scenarios that lose entries under the rules of the Apache Mesos replicated log
// (protocol/replica/mesos_compat.h), but not under holdfast's rules.  Each is a minimal example of
// one flaw, called a gap in docs/internals/origins.md.  mesos_scenarios.cc explains each scenario
// step by step.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Gap G1: a vote does not raise the voter's promised ballot, so a write with an older ballot can
// overwrite the vote.
RunPlan draw_mesos_g1(std::uint64_t seed, sim::Profile profile);

// Gap G2: after a member loses its disk, its promise is forgotten (scenario g2a), or its lost vote
// still counts (scenario g2b).  Gap G3: a coordinator (leader) whose ballot was rejected adopts the
// higher ballot of its rival, and continues to append entries under that ballot.
RunPlan draw_mesos_g2a(std::uint64_t seed, sim::Profile profile);
RunPlan draw_mesos_g2b(std::uint64_t seed, sim::Profile profile);
RunPlan draw_mesos_g3(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
