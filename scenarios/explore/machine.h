#pragma once

// A simulated machine for the model checker's storage checks: the production store (LevelDB) on a
// simulated file system.

#include <cstddef>
#include <memory>

#include "protocol/model/replica_store.h"

#include "sim/disk/disk_options.h"
#include "sim/disk/file_system.h"
#include "sim/disk/sim_files.h"

#include "scenarios/explore/disk_image.h"
#include "scenarios/explore/store_trace.h"

namespace holdfast::scenarios {

class Machine {
 public:
  struct ExecutionOptions {
    // The number of zero bytes that are written ahead of the end of LevelDB's log files, as in
    // production.  0 turns this padding off.
    std::size_t log_padding = 4096;
    // If true, the directory syncs that holdfast adds to LevelDB are left out.  Tests use this to
    // show that the storage checks detect the resulting data loss.
    bool directories_unsynced = false;
  };

  // Creates a machine with an empty data directory.
  explicit Machine(const ExecutionOptions& terms);

  ~Machine() { close(); }

  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  sim::SimFiles& port() { return port_; }

  sim::FileSystem& files() { return files_; }

  StoreResult<Restored> open();

  // Applies the change to the store.  Requires: the store is open, unless the change is kOpen.
  StoreResult<void> apply(const StoreChange& change);
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max);
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max);

  void close();

  // Writes the records of `image` to the disk, as if an earlier process had stored them, and then
  // closes the store.  Requires: the disk is empty.
  void prepare(const explore::Image& image);

  // Opens the store and returns its contents, or the error that prevents it from opening.
  StoreResult<DiskImage> contents();

 private:
  std::shared_ptr<ReplicaStore> make_store();

  const ExecutionOptions terms_;
  sim::DiskFaultCounts faults_;
  sim::FileSystem files_;
  sim::SimFiles port_;
  std::shared_ptr<ReplicaStore> store_;
};

}  // namespace holdfast::scenarios
