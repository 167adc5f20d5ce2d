// The program `holdfast` reads and writes a log through its members, creates the data directory of
// a new member, and inspects that of a stopped one.

#include "tools/holdfast/program/command_line.h"

int main(int argc, char** argv) {
  return holdfast::tools::holdfast_main(argc, argv);
}
