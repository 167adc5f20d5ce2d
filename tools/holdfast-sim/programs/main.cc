// holdfast-sim: plays the log in a simulated world (docs/test/simulator.md).

#include "tools/holdfast-sim/commands.h"
#include "tools/holdfast-sim/programs/log_with_service.h"

int main(int argc, char** argv) {
  namespace tools = holdfast::tools;
  const holdfast::scenarios::Subject* const subjects[] = {&tools::log_with_service()};
  return tools::simulator_main(
      argc, argv, subjects, tools::log_commands({tools::explorable_log()}));
}
