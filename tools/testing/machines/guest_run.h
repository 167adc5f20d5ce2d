#pragma once

// A user's state machines in one run of the simulator, and the judges of the user's promises.

#include <memory>
#include <span>
#include <vector>

#include "properties/facts/judge.h"
#include "scenarios/cluster/guest.h"
#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

// Watches a run from outside the simulated world, and lives as long as the run.
class DeterminismGuard {
 public:
  virtual ~DeterminismGuard() = default;

  virtual void after_event() = 0;
};

// What a definition promises.  The names refer to it.
std::vector<properties::PropertyInfo> properties_of(const Definition& definition);

// `properties` are the definition's, and outlive the result like it.  `determinism guard` may be
// null.
std::unique_ptr<scenarios::Guests> make_guests(const Definition& definition,
                                               std::span<const properties::PropertyInfo> properties,
                                               std::unique_ptr<DeterminismGuard> determinism_guard);

}  // namespace holdfast::testing
