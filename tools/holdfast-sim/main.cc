// holdfast-sim: plays the log in a simulated world (docs/test/simulator.md).

#include "tools/holdfast-sim/commands.h"

int main(int argc, char** argv) {
  return holdfast::tools::run_command_line(argc, argv);
}
