#pragma once

// The explicit list of scenarios: each draws the plan of a run from a seed.

#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/model/points.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

class EarlierRelease;
class GuestKind;

struct Scenario {
  std::string_view name;
  // One line, for `holdfast-sim list`.
  std::string_view summary;
  RunPlan (*draw)(std::uint64_t seed, sim::Profile profile);
  // A planted bug: runs of it are expected to fail.
  bool planted = false;
  // Rare points that a soak of this one must reach, and of no other.  The default must reach
  // everything that is left.
  std::span<const Point> reaches{};
  // A user's state machine runs on the members (guest.h); it draws the plans, and `draw` is null.
  const GuestKind* guest = nullptr;
  // Members run this release, too (rollout.h).
  const EarlierRelease* earlier = nullptr;
};

// The first is the default.
std::span<const Scenario> scenarios();

// While it lives, scenarios() are these: a user's program has its own instead of ours.  Plans and
// files name a scenario, so everything that reads them has to find it.
class OwnScenarios {
 public:
  // Requires: there is at least one, and they outlive this.
  explicit OwnScenarios(std::span<const Scenario> own);
  ~OwnScenarios();

  OwnScenarios(const OwnScenarios&) = delete;
  OwnScenarios& operator=(const OwnScenarios&) = delete;

 private:
  std::span<const Scenario> before_;
};

// None if no scenario has that name.
const Scenario* find_scenario(std::string_view name);

// Everything drawn from the seed.
RunPlan draw_swarm(std::uint64_t seed, sim::Profile profile);

// Most seeds of the swarm: applications on the members use the log, and there are no clients.
RunPlan draw_members_only(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
