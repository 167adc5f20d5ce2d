#pragma once

// Scenarios in which three members run with the settings of production, on links that are slow or
// distant.  The judges `traffic` and `timely` apply to the first two.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Draws a bandwidth of 1 Mbit/s to 10 Gbit/s and a round trip of up to 300 ms.  The run has large
// entries, a burst of small ones, or repeated kills of the coordinator.
RunPlan draw_slow_links(std::uint64_t seed, sim::Profile profile);

// The round trip is 100 ms, and the coordinator is killed five times under a steady load.
RunPlan draw_distant_failover(std::uint64_t seed, sim::Profile profile);

// The operator runs the commands of the scenario `clients` at a round trip of up to 300 ms.
RunPlan draw_distant_commands(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
