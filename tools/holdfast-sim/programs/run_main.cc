// holdfast-run: holdfast-sim with only the commands run, replay, shrink and list.

#include "scenarios/subjects/services/log_with_service.h"
#include "tools/holdfast-sim/cli.h"

int main(int argc, char** argv) {
  namespace tools = holdfast::tools;
  const holdfast::scenarios::Subject* const subjects[] = {&tools::log_with_service()};
  return tools::simulator_main(
      argc, argv, subjects, tools::basic_commands_and(tools::missing_commands()));
}
