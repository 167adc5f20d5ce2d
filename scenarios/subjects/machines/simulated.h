#pragma once

// Makes the simulation of a user's state machine available to the simulator's commands as a Subject
// (a system under test).  From a seed, the Subject generates a plan: the settings, faults and
// operations of one run.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "scenarios/cluster/state_machines.h"
#include "scenarios/log_subject.h"
#include "scenarios/subjects/definition/definition.h"
#include "scenarios/subjects/machines/state_machine_run.h"

namespace holdfast::testing {

// Returns an empty string if the definition is valid, otherwise the first problem and how to fix
// it.
std::string validate(const Definition& definition);

class Simulated : public scenarios::LogSubject {
 public:
  using MakeDeterminismGuard = std::function<std::unique_ptr<DeterminismGuard>(const Definition&)>;

  // Requires: validate(definition) reports no problem, and `definition` outlives this object.
  Simulated(const Definition& definition,
            MakeDeterminismGuard make_determinism_guard,
            std::uint64_t code_digest);
  Simulated(const Simulated&) = delete;
  Simulated& operator=(const Simulated&) = delete;

  // Returns a plan with three members and no faults or calls, which runs long enough to elect a
  // coordinator (a leader).
  virtual scenarios::RunPlan quiet_plan() const;

  Kind kind() const override { return Kind::kStateMachine; }

  std::span<const scenarios::Scenario> scenarios() const override { return {&scenario_, 1}; }

  std::vector<const properties::PropertyInfo*> properties() const override;

  std::vector<std::string> left_out() const override;

  std::uint64_t code_digest() const override { return code_digest_; }

  scenarios::RunPlan draw(const scenarios::Scenario& scenario,
                          std::uint64_t seed,
                          sim::Profile profile) const override;
  void redraw(const scenarios::RunPlan& drawn, scenarios::RunPlan& plan) const override;
  scenarios::Leeway leeway(const scenarios::RunPlan& plan) const override;
  std::string validate(const scenarios::RunPlan& plan) const override;
  scenarios::RunResult run(const scenarios::RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override;

  const Definition& definition() const { return definition_; }

 protected:
  bool survives(Faults faults) const;
  std::string validate_faults(const scenarios::RunPlan& plan) const;

  std::unique_ptr<DeterminismGuard> make_guard() const {
    return make_determinism_guard_(definition_);
  }

  std::vector<properties::PropertyInfo> properties_;

 private:
  void draw_items(scenarios::RunPlan& plan) const;
  void draw_schedule(sim::WorldOptions& world) const;
  void draw_calls(scenarios::RunPlan& plan) const;
  void draw_strikes(scenarios::RunPlan& plan) const;
  std::string validate(const scenarios::Operation& operation) const;

  const Definition& definition_;
  const MakeDeterminismGuard make_determinism_guard_;
  const std::uint64_t code_digest_;
  std::string summary_;
  scenarios::Scenario scenario_;
};

}  // namespace holdfast::testing
