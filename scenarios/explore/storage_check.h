#pragma once

// Checks the model checker's assumption that a write to the store is atomic, for exactly the writes
// that a search made.
//
// The writes are repeated on real LevelDB with a simulated disk.  A power failure is simulated at
// every file operation of a write.  At each such point, the check tries every prefix of the
// unsynced data, and every outcome for unsynced directory entries that sim::DirectoryModel allows.
// After each power failure LevelDB is reopened.  It must then have all earlier writes, and either
// all or nothing of the interrupted write.

#include <cstdint>
#include <functional>
#include <string>

#include "scenarios/explore/store_trace.h"

namespace holdfast::scenarios {

struct StorageCheckOptions {
  // Unsynced data is cut off at every multiple of this number of bytes, and at its start and its
  // end.
  std::size_t cut_bytes = 1;
  // The number of zero bytes that are written ahead of the end of LevelDB's log files, as in
  // production.  0 turns this padding off.
  std::size_t log_padding = 4096;
  // Called before each step (one recorded call to the store; see store_trace.h), with the number of
  // steps done.  If it returns false, the check stops.
  std::function<bool(std::uint64_t done)> go_on;
  // If true, the directory syncs that holdfast adds to LevelDB are left out.  Tests use this to
  // show that the check detects the resulting data loss.
  bool directories_unsynced = false;
};

struct StorageChecked {
  std::uint64_t steps = 0;   // Steps of the trace that were checked.
  std::uint64_t losses = 0;  // Power failures that were simulated.
  // Power failures that left the files in a state not seen before.  LevelDB is reopened only after
  // these.
  std::uint64_t images = 0;
  std::uint64_t kept = 0;  // Reopenings that found the interrupted change complete.
  bool stopped = false;
  // Describes the first problem, with the step and the point of the power failure.  Empty if the
  // check passed.
  std::string problem;
};

// Checks every change in `trace`, and stops at the first problem.
StorageChecked check_storage(const StoreTrace& trace, const StorageCheckOptions& options);

}  // namespace holdfast::scenarios
