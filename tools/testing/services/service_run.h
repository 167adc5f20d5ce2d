#pragma once

// Runs a user's service on the machines of one simulated run, behind the server of production, with
// the user's clients and an operator.

#include <memory>
#include <span>
#include <vector>

#include "tools/testing/machines/hosted_run.h"
#include "tools/testing/services/simulation.h"

namespace holdfast::testing {

// The names are views of strings in `service`, which must outlive them.
std::vector<properties::PropertyInfo> properties_of(const ServiceDefinition& service);

// `properties` must be properties_of(service).  The references must outlive the result.
std::unique_ptr<scenarios::StateMachines> make_service_run(
    const ServiceDefinition& service,
    const scenarios::ClientSettings& settings,
    std::span<const properties::PropertyInfo> properties,
    std::unique_ptr<DeterminismGuard> guard);

}  // namespace holdfast::testing
