#pragma once

// A user's simulation as a scenario: draws its runs from seeds.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "scenarios/catalog/catalog.h"
#include "scenarios/cluster/guest.h"
#include "tools/testing/definition/definition.h"
#include "tools/testing/machines/guest_run.h"

namespace holdfast::testing {

// Empty, or the first thing wrong and what to do.
std::string validate(const Definition& definition);

class Simulated final : public scenarios::GuestKind {
 public:
  using MakeDeterminismGuard = std::function<std::unique_ptr<DeterminismGuard>(const Definition&)>;

  // Requires: validate(definition) found nothing; it outlives this.
  explicit Simulated(const Definition& definition,
                     MakeDeterminismGuard make_determinism_guard = nullptr);

  scenarios::Scenario scenario() const;

  // Three members that have time to elect one of them; no faults, and no calls.
  scenarios::RunPlan quiet_plan() const;

  scenarios::RunPlan draw(std::uint64_t seed, sim::Profile profile) const override;
  void redraw(scenarios::RunPlan& plan) const override;
  std::string validate(const scenarios::RunPlan& plan) const override;
  std::unique_ptr<scenarios::Guests> guests(const scenarios::RunPlan& plan) const override;

  std::span<const properties::PropertyInfo> properties() const override { return properties_; }

  const Definition& definition() const { return definition_; }

 private:
  bool survives(Faults faults) const;
  void draw_schedule(sim::WorldOptions& world) const;
  void draw_calls(scenarios::RunPlan& plan) const;
  void draw_strikes(scenarios::RunPlan& plan) const;
  std::string validate(const scenarios::Operation& operation) const;

  const Definition& definition_;
  const std::vector<properties::PropertyInfo> properties_;
  const MakeDeterminismGuard make_determinism_guard_;
  std::string summary_;
};

}  // namespace holdfast::testing
