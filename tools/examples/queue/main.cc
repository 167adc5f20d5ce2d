#include "queue.h"

int main(int argc, char** argv) {
  return holdfast::serve<Queue>(argc, argv);
}
