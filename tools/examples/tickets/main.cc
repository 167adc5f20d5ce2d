#include "tickets.h"

int main(int argc, char** argv) {
  return holdfast::serve<Tickets>(argc, argv);
}
