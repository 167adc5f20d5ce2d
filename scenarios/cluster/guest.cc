#include "scenarios/cluster/guest.h"

#include <algorithm>

#include "properties/catalog.h"
#include "scenarios/catalog/catalog.h"

namespace holdfast::scenarios {

const GuestKind* guest_of(const RunPlan& plan) {
  const Scenario* const scenario = find_scenario(plan.scenario);
  return scenario == nullptr ? nullptr : scenario->guest;
}

bool plays_guests() {
  return scenarios().front().guest != nullptr;
}

std::vector<const properties::PropertyInfo*> all_properties() {
  std::vector<const properties::PropertyInfo*> all;
  for (const Scenario& scenario : scenarios()) {
    if (scenario.guest == nullptr) continue;
    for (const properties::PropertyInfo& info : scenario.guest->properties()) {
      if (std::ranges::none_of(all, [&](const auto* other) { return other->name == info.name; }))
        all.push_back(&info);
    }
  }
  for (const properties::CatalogEntry& entry : properties::catalog())
    all.push_back(entry.info);
  return all;
}

}  // namespace holdfast::scenarios
