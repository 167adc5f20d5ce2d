#pragma once

// Schedules the writing of LevelDB's table files, piece by piece, into the gaps between syncs of
// the write-ahead log.  Right after such a sync the disk is idle, while the member sends its Paxos
// votes and collects the next batch of writes.
//
// A sync waits until the disk has made all earlier writes durable, so a sync of the log also waits
// for any piece of a table that was written before it.  A piece written in a gap is already durable
// when the next batch arrives.

#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "protocol/env/time.h"

namespace holdfast::real {

// All methods may be called from any thread.
class SyncGaps {
 public:
  // `patience` limits how long wait() blocks.  Once wait() has blocked that long, it returns at the
  // next gap, even if synced_bytes() has not reached the requested number.  If no sync happens for
  // that long, wait() returns false.
  explicit SyncGaps(Duration patience) : patience_(patience) {}

  // Reports a completed sync of a write-ahead log, to which `bytes` bytes were written since its
  // last sync.
  void synced(std::uint64_t bytes, Instant began, Instant ended);

  // Returns the total bytes reported to synced() so far.
  std::uint64_t synced_bytes() const;

  // Blocks until the first gap in which synced_bytes() has reached `bytes`, and returns true.
  // Returns false in three cases in which waiting for a gap is pointless.  First, no write-ahead
  // log is being written.  Second, syncs of the log keep the disk busy most of the time.  Third,
  // synced_bytes() is already kLateBytes past `bytes`, so that writing one piece of the table per
  // gap would be too slow.
  bool wait(std::uint64_t bytes);

  static constexpr std::uint64_t kLateBytes = 256 << 10;

 private:
  // If `short_syncs_` is below this value, the disk counts as busy with log syncs.
  static constexpr double kShortSyncsMin = 0.35;

  const Duration patience_;
  mutable std::mutex mutex_;
  std::condition_variable synced_;
  std::uint64_t syncs_ = 0;
  std::uint64_t bytes_ = 0;
  // The time when the last sync ended.
  Instant last_;
  // The fraction of recent syncs that took less time than the gap before them, as a moving average
  // over about 32 syncs.
  double short_syncs_ = 0;
};

}  // namespace holdfast::real
