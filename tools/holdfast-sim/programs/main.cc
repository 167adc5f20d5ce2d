// holdfast-sim: plays the log in a simulated world (docs/test/simulator.md).

#include "scenarios/subjects/services/log_with_service.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/holdfast-sim/programs/exec_command.h"

int main(int argc, char** argv) {
  namespace tools = holdfast::tools;
  if (const auto failure = tools::leave_for_exec({argv, argv + argc})) return *failure;
  const holdfast::scenarios::Subject* const subjects[] = {&tools::log_with_service()};
  tools::CommandTable commands = tools::log_commands({tools::explorable_log()});
  commands.push_back(tools::exec_row());
  return tools::simulator_main(argc, argv, subjects, commands);
}
