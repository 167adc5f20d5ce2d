#pragma once

// Tracks the watermark of a replica's disk.  The watermark consists of three numbers that are
// durable on that disk: the incarnation (a number that rises when the member replaces a lost disk),
// the highest promised ballot and the last position.  The other members remember this watermark, so
// that they notice when the member restarts from an older copy of its disk
// (protocol/recovery/witness.h).

#include <optional>

#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"
#include "protocol/model/replica_store.h"

namespace holdfast {

class DurableWatermark {
 public:
  // `scheduler` must outlive this object.
  explicit DurableWatermark(Scheduler& scheduler) : rose_(scheduler) {}

  // Sets the watermark that was found on the disk at the start.
  void restore(const Watermark& found) { watermark_ = found; }

  // Updates the watermark after `durable` has been written to the disk.
  void raise(const WriteBatch& durable);

  // Returns the watermark, or nullopt while the disk does not record the replica as a voting
  // member.
  const std::optional<Watermark>& value() const { return watermark_; }

  // Notified each time the watermark rises.
  Event& rose() { return rose_; }

 private:
  std::optional<Watermark> watermark_;
  Event rose_;
};

}  // namespace holdfast
