#pragma once

// The properties by which the simulation of a service is judged.

#include <string_view>
#include <vector>

#include "properties/facts/judge.h"
#include "scenarios/subjects/services/simulation.h"

namespace holdfast::testing {

inline constexpr std::string_view kSameCommands = "standbys_agree";
inline constexpr std::string_view kCompacts = "compacts";
inline constexpr std::string_view kWholeBackups = "backups_restore";
inline constexpr std::string_view kCallers = "callers";
inline constexpr std::string_view kResumes = "outage_is_told";
inline constexpr std::string_view kTokensRise = "tokens_rise";

// The names are views of strings in `service`, which must outlive them.
std::vector<properties::PropertyInfo> properties_of(const ServiceDefinition& service);

}  // namespace holdfast::testing
