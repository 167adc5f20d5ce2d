#pragma once

// The catalog of all properties, and the factory for their judges.

#include <memory>
#include <span>
#include <vector>

#include "properties/facts/judge.h"

namespace holdfast::properties {

struct CatalogEntry {
  const PropertyInfo* info = nullptr;
  std::unique_ptr<Judge> (*make)(const JudgeContext& context) = nullptr;
};

// Returns all properties, in the order in which their judges are called.
std::span<const CatalogEntry> catalog();

// Says which faults a simulated run may inject, and therefore which judges check the run.
enum class Profile : std::uint8_t {
  kBudget,  // Only faults that the protocol promises to survive: all judges are active.
  kBeyond,  // Worse faults too: only judges of properties that still hold are active.
};

// Returns true if the judge of this property is active in runs with `profile`.
constexpr bool is_active(const PropertyInfo& info, Profile profile) {
  return profile == Profile::kBudget || info.beyond == Beyond::kHolds;
}

std::vector<std::unique_ptr<Judge>> make_judges(const JudgeContext& context, Profile profile);

}  // namespace holdfast::properties
