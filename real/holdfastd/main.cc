// The program `holdfastd`: one member of a holdfast log.

#include <absl/synchronization/mutex.h>

#include "real/holdfastd/command_line.h"

// jemalloc reads these settings from the symbol malloc_conf.  MALLOC_CONF in the environment
// overrides them.  One arena is best, because one thread frees what another allocates.  Huge pages
// help, because LevelDB fills one memtable of 8 MiB after another.  The memory of a table is kept
// for the next one, which jemalloc does only below its `oversize_threshold`.
extern "C" const char* const kAllocatorSettings asm("malloc_conf");
const char* const kAllocatorSettings = "narenas:1,thp:always,oversize_threshold:33554432";

int main(int argc, char** argv) {
  // Some distributions build Abseil, whose mutexes gRPC uses, with a detection of deadlocks that
  // costs 6 % of a call.  It is turned off here and not in holdfast's library, because the setting
  // affects the whole process, which could be a user's program.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  return holdfast::tools::daemon_main(argc, argv, "holdfastd", nullptr);
}
