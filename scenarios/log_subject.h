#pragma once

// The replicated log as a Subject (plan/subject.h), that is, a system that the simulator's commands
// can test.  The subjects for an earlier release and for a user's state machine derive from this
// one, because they also simulate a cluster that runs the log.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

class LogSubject : public Subject {
 public:
  Kind kind() const override { return Kind::kLog; }

  std::span<const Scenario> scenarios() const override;
  std::vector<const properties::PropertyInfo*> properties() const override;
  std::string_view impact_of(std::string_view property) const override;
  RunPlan draw(const Scenario& scenario, std::uint64_t seed, sim::Profile profile) const override;
  void redraw(const RunPlan& drawn, RunPlan& plan) const override;
  Leeway leeway(const RunPlan& plan) const override;
  std::string validate(const RunPlan& plan) const override;
  RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const override;
};

const Subject& log_subject();

// Returns the subject to which `plan`, the description of one simulated run, belongs.  Returns
// log_subject() if the plan names no subject.
const Subject& subject_of(const RunPlan& plan);

// Returns the properties of all the given subjects, without duplicate names.  Properties that users
// have declared come first.
std::vector<const properties::PropertyInfo*> all_properties(Subjects subjects);

}  // namespace holdfast::scenarios
