#pragma once

// Evaluates the conditions of a service's eventually(), on an object that gets the run's commands.

#include <cstddef>
#include <optional>
#include <string>

#include "scenarios/subjects/services/simulation.h"
#include "scenarios/subjects/services/user_object.h"

namespace holdfast::testing {

class EndConditions {
 public:
  struct Unmet {
    const ServiceDefinition::Condition& condition;
    std::string text;
  };

  // `service` must outlive this object.
  explicit EndConditions(const ServiceDefinition& service) : service_(service) {}

  // Returns nullopt if all conditions hold after `commands`, which must begin with those of the
  // previous call.
  std::optional<Unmet> first_unmet(const AppliedCommands& commands);

 private:
  const ServiceDefinition& service_;
  std::optional<UserObject> object_;
  std::size_t applied_ = 0;
};

}  // namespace holdfast::testing
