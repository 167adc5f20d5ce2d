#pragma once

// Runs a user's state machine on the members of one simulated run, and checks the properties that
// the user has declared.

#include <memory>
#include <span>
#include <vector>

#include "properties/facts/judge.h"
#include "scenarios/subjects/definition/definition.h"
#include "scenarios/subjects/machines/hosted_run.h"

namespace holdfast::testing {

// Returns the properties that are checked for `definition`.  Their names are views of strings in
// `definition`, which must outlive them.
std::vector<properties::PropertyInfo> properties_of(const Definition& definition);

// Creates the state machines and clients for one run.  `properties` must be
// properties_of(definition), and both must outlive the result.  `determinism_guard` may be null.
std::unique_ptr<scenarios::StateMachines> make_state_machines(
    const Definition& definition,
    std::span<const properties::PropertyInfo> properties,
    std::unique_ptr<DeterminismGuard> determinism_guard);

}  // namespace holdfast::testing
