#pragma once

// The command line of `holdfast`.  It is in the library of the commands, so that CLI11 is compiled
// only once.

namespace holdfast::tools {

// Does what the command line says, and returns the exit code.
int holdfast_main(int argc, char** argv);

}  // namespace holdfast::tools
