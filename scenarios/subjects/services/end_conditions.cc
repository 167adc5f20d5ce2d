#include "scenarios/subjects/services/end_conditions.h"

#include "scenarios/subjects/services/checked_service.h"

namespace holdfast::testing {

std::optional<EndConditions::Unmet> EndConditions::first_unmet(const AppliedCommands& commands) {
  if (service_.end_conditions.empty()) return std::nullopt;
  if (!object_) object_.emplace(service_.type);
  for (; applied_ < commands.size(); ++applied_)
    object_->apply(command_of(commands[applied_]));
  const std::uint32_t version =
      commands.empty() ? service_.type.info.oldest : commands.back().version;
  for (const ServiceDefinition::Condition& condition : service_.end_conditions) {
    const auto wrong = objection_of(condition, *object_, commands, "the condition is still false");
    if (wrong)
      return Unmet{condition,
                   *wrong + "; save() writes " + saved_of(*object_, version).text_beside({})};
  }
  return std::nullopt;
}

}  // namespace holdfast::testing
