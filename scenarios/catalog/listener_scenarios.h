#pragma once

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// Sixty machines without a vote learn from five members and from each other, while any of them
// crash, lose their disks, are cut off or become members, some of them many at once.
RunPlan draw_listeners(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
