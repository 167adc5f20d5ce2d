#pragma once

// Deletes truncated records from a replica's store in the background.  Each disk job deletes a
// limited number of records, so that reads do not wait behind a long deletion.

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

namespace holdfast {

class RecordEraser {
 public:
  // The references must outlive the eraser.
  struct Wiring {
    Ports ports;
    Scheduler& scheduler;
    const LogImage& image;
    std::shared_ptr<ReplicaStore> store;
    // The most records that one disk job deletes.
    std::size_t records_max;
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

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  void run();

  const Wiring wiring_;
  // The records below this position are truncated, and are to be deleted.
  Position bound_;
  // True if the store may still hold truncated records that no disk job is deleting yet.
  bool is_pending_ = false;
  // Wakes the fiber when more records are truncated, and when a disk job ends.
  Event wake_;
};

}  // namespace holdfast
