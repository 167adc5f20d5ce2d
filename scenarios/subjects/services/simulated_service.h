#pragma once

// The simulation of a user's service as a Subject.  Its plans are those of a state machine, with a
// machine for the clients, listeners, and an operator who changes the members.

#include <cstdint>
#include <memory>
#include <string>

#include "scenarios/subjects/machines/simulated.h"

namespace holdfast::testing {

// Like validate(), for a definition that has a service.
std::string validate_service(const Definition& definition);

class SimulatedService final : public Simulated {
 public:
  SimulatedService(const Definition& definition,
                   MakeDeterminismGuard make_determinism_guard,
                   std::uint64_t code_digest,
                   bool rehearses = false);

  std::vector<std::string> left_out() const override;
  scenarios::RunPlan quiet_plan() const override;
  scenarios::RunPlan draw(const scenarios::Scenario& scenario,
                          std::uint64_t seed,
                          sim::Profile profile) const override;
  void redraw(const scenarios::RunPlan& drawn, scenarios::RunPlan& plan) const override;
  std::string validate(const scenarios::RunPlan& plan) const override;
  scenarios::RunResult run(const scenarios::RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override;

 private:
  // See CheckedService::Observer::rehearses.
  const bool rehearses_;
};

}  // namespace holdfast::testing
