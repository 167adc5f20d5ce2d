// The program `holdfast`: reads and writes a log through its members, makes the directory of a new
// one, and looks at one replica's directory while nobody has it open.

#include "tools/holdfast/program/command_line.h"

int main(int argc, char** argv) {
  return holdfast::tools::holdfast_main(argc, argv);
}
