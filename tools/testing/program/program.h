#pragma once

// Makes a whole program of simulations.

#include <initializer_list>

#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

// Any Simulation<Machine>, which must outlive this.
class AnySimulation {
 public:
  template <typename Simulation>
  // NOLINTNEXTLINE(google-explicit-constructor): so that a list can have several types.
  AnySimulation(const Simulation& simulation)
      : definition_(&static_cast<const Definition&>(simulation)) {}

  const Definition& definition() const { return *definition_; }

 private:
  const Definition* definition_;
};

// The commands of holdfast-sim, for these simulations: run, replay, shrink, sweep, explore and the
// others.  Returns the exit code.
int main_of(int argc, char** argv, std::initializer_list<AnySimulation> simulations);

}  // namespace holdfast::testing
