#include "tools/testing/runner/program.h"

#include <vector>

#include "real/program/build.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/testing/runner/explore.h"
#include "tools/testing/runner/simulations.h"

namespace holdfast::testing {

int main_of(int argc, char** argv, std::initializer_list<AnySimulation> simulations) {
  std::vector<const Definition*> definitions;
  for (const AnySimulation& simulation : simulations)
    definitions.push_back(&simulation.definition());
  const auto made = tools::subjects_of(definitions);
  if (!made) {
    tools::print_error("{}: {}\n", tools::simulator_name(), made.error());
    return tools::kExitUsage;
  }
  std::vector<const scenarios::Subject*> subjects;
  tools::Explorables explorables;
  for (const auto& subject : *made) {
    subjects.push_back(subject.get());
    explorables.push_back(
        tools::explorable_state_machine(subject->definition(), subject->left_out()));
  }
  return tools::simulator_main(argc, argv, subjects, tools::subject_commands(explorables));
}

}  // namespace holdfast::testing
