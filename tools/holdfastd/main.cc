// The program `holdfastd`: one member of a holdfast log.

#include "tools/holdfastd/command_line.h"

// What jemalloc reads at the start, by the name that it knows; the environment's MALLOC_CONF goes
// before it.  One arena: what one thread allocates another gives back.  Huge pages: LevelDB fills
// 8 MiB, and then the next 8 MiB.
extern "C" const char* const kAllocatorSettings asm("malloc_conf");
const char* const kAllocatorSettings = "narenas:1,thp:always";

int main(int argc, char** argv) {
  return holdfast::tools::daemon_main(argc, argv, "holdfastd", nullptr);
}
