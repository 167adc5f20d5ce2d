// A program that tests state machines with release 0.2.0.  NEVER EDITED.

#include "simulations.h"

int main(int argc, char** argv) {
  const auto list = simulations::list();
  const auto stale = simulations::stale();
  const auto stuck = simulations::stuck();
  return holdfast::testing::main_of(argc, argv, {list, stale, stuck});
}
