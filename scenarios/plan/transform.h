#pragma once

// Changes a drawn plan in the same ways, whatever drew it.  Each generator of plans has blind
// spots: it leaves out some kinds of faults, and keeps them short.  So a share of all seeds gets
//
//   * a few more faults, of any kind, at random times;
//   * another fault of the same class in place of a drawn one, such as a power loss for a kill;
//   * a long gap inside a fault, during which all that is broken stays broken.
//
// The result is an ordinary plan.  The budget of faults applies to it as to any other, because the
// simulator checks that budget when a fault strikes (sim/fault_budget.h).

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// What a system under test allows transform() to do with one of its plans.
struct Leeway {
  // New faults strike the machines from 1 to this number.
  std::int64_t nodes = 0;
  // A gap lasts at least half of this time.  0 means that the plan gets no gap.
  Duration gap_max;
  // Gets each new fault, and may adapt it.  Returns false if the plan must not have it.
  std::function<bool(sim::Fault&)> admits;
};

// Says which seeds are transformed.
enum class Transforms : std::uint8_t {
  kNone,
  kSome,  // Each transformation applies to its share of the seeds.
  kAll,   // Each transformation applies to every seed.
};

// All choices follow from the plan's seed.  `fixed` has the names of the settings that the user has
// set.  A class of faults whose rate is fixed gets no further faults, and a plan with a fixed
// `length` or `schedule.fault_length_max` gets no gap.  Requires: the plan is valid.
void transform(RunPlan& plan,
               const Leeway& leeway,
               Transforms which,
               const std::set<std::string>& fixed);

}  // namespace holdfast::scenarios
