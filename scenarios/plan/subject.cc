#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

const Subject* find_subject(Subjects subjects, std::string_view scenario) {
  for (const Subject* const subject : subjects)
    if (find_scenario(*subject, scenario) != nullptr) return subject;
  return nullptr;
}

const Scenario* find_scenario(const Subject& subject, std::string_view name) {
  for (const Scenario& scenario : subject.scenarios())
    if (scenario.name == name) return &scenario;
  return nullptr;
}

}  // namespace holdfast::scenarios
