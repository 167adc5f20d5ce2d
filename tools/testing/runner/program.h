#pragma once

// The main function for a user's test program, which runs simulations of the user's state machines.

#include <initializer_list>

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::testing {

// A reference to a Simulation<Machine> of any Machine type.  The simulation must outlive this
// object.
class AnySimulation {
 public:
  template <typename Simulation>
  // NOLINTNEXTLINE(google-explicit-constructor): so that one list can hold simulations of any type.
  AnySimulation(const Simulation& simulation)
      : definition_(&static_cast<const Definition&>(simulation)) {}

  const Definition& definition() const { return *definition_; }

 private:
  const Definition* definition_;
};

// Provides the commands of holdfast-sim (run, replay, shrink, sweep, explore and others) for the
// given simulations.  Returns the exit code.
int main_of(int argc, char** argv, std::initializer_list<AnySimulation> simulations);

}  // namespace holdfast::testing
