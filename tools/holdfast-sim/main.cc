// holdfast-sim: plays the log in a simulated world (docs/test/simulator.md).

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/commands.h"

int main(int argc, char** argv) {
  namespace tools = holdfast::tools;
  const holdfast::scenarios::Subject* const subjects[] = {&holdfast::scenarios::log_subject()};
  return tools::simulator_main(
      argc, argv, subjects, tools::log_commands({tools::explorable_log()}));
}
