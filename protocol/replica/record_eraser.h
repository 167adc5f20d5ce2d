#pragma once

// Deletes truncated records from a replica's store in the background.
//
// Giving disk space back also rewrites some live entries, so the eraser lets truncations accumulate
// for a while and deletes their records together.  The *growth* is the number of bytes that the
// replica has written since the oldest of these truncations.  When it reaches
// NodeOptions::free_bytes the deletion starts, and above twice that, appends wait for the deletion.
// The size of a truncation plays no part, so deleting half of a long log holds up no append.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"
#include "protocol/model/replica_store.h"
#include "protocol/replica/log_image.h"
#include "protocol/replica/options.h"

namespace holdfast {

class RecordEraser {
 public:
  // The references must outlive the eraser.
  struct Wiring {
    Ports ports;
    Scheduler& scheduler;
    const LogImage& image;
    std::shared_ptr<ReplicaStore> store;
    const NodeOptions& options;
    // Called if the store fails.  The eraser stops then.
    std::function<void(const StoreError&)> failed;
  };

  explicit RecordEraser(Wiring wiring);

  // Starts the fiber that deletes records.  Call it once, after Wiring::image has been loaded from
  // the store.  `first` is the lowest position that the store holds, if it holds any.
  void start(std::optional<Position> first);

  // Reports that `begin` is the durable beginning of the log, so the records below it may be
  // deleted.
  void erase_below(const Begin& begin);

  void on_written(const WriteBatch& batch);

  // While the disk is short of space, truncated records are deleted without delay.
  void set_short_of_space(bool is_short);

  // Returns true while the deletion lags so far behind that the replica should write no more
  // entries.
  bool is_behind() const { return growth_ > 2 * wiring_.options.free_bytes; }

  // Blocks the calling fiber while is_behind().  Returns false if `deadline` passes first.
  bool await_room(Instant deadline) {
    return wake_.await_until(deadline, [this] { return !is_behind(); });
  }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  void run();
  void await_work();

  const Wiring wiring_;
  // The records below this position are truncated, and are to be deleted.
  Position bound_;
  // True if the store may still hold truncated records that no disk job is deleting yet.
  bool is_pending_ = false;
  // True from a truncation until all truncated records are deleted.
  bool has_garbage_ = false;
  bool is_short_of_space_ = false;
  // Stays 0 if NodeOptions::free_bytes is 0.
  std::size_t growth_ = 0;
  // The positions of the votes that `growth_` includes, so that they are not counted again when
  // they are learned.
  IntervalSet votes_;
  // The next deletion waits until this time, unless the growth or a lack of space starts it
  // earlier.
  std::optional<Instant> due_;
  // Expired unless a disk job is deleting records.  Only check_state() reads it.
  std::weak_ptr<const void> job_;
  // Wakes the fiber when more records are truncated, and when a disk job ends.
  Event wake_;
};

}  // namespace holdfast
