// The program `holdfast` reads and writes a log through its members, creates the data directory of
// a new member, and inspects that of a stopped one.

#include "real/cli/program/command_line.h"
#include "real/config/no_thread.h"

int main(int argc, char** argv) {
  try {
    return holdfast::tools::holdfast_main(argc, argv);
  } catch (const std::system_error& error) {
    return static_cast<int>(holdfast::real::say_no_thread(error));
  }
}
