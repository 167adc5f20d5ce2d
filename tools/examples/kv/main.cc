#include "kv.h"

int main(int argc, char** argv) {
  return holdfast::serve<Store>(argc, argv);
}
