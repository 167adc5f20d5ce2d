#pragma once

// A machine of the checker on which LevelDB runs: simulated files, and the store that production
// uses on them.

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
  struct Terms {
    // So many zeros are written ahead of logs, as production does; 0: none.
    std::size_t log_padding = 4096;
    // For tests of those who look: files are as LevelDB leaves them, without the syncs that we add.
    bool directories_unsynced = false;
  };

  // With an empty directory.
  explicit Machine(const Terms& terms);

  ~Machine() { close(); }

  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  sim::SimFiles& port() { return port_; }

  sim::FileSystem& files() { return files_; }

  StoreResult<Restored> open();

  // Requires, for all but kOpen, that it is open.
  StoreResult<void> apply(const StoreChange& change);
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max);
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max);

  void close();

  // Puts it there as earlier lives did, and ends this one.  Requires: nothing is there.
  void prepare(const explore::Image& image);

  // Opens it: what is on its disk, as a store finds it, or why it does not open.
  StoreResult<DiskImage> contents();

 private:
  std::shared_ptr<ReplicaStore> make_store();

  const Terms terms_;
  sim::DiskFaultCounts faults_;
  sim::FileSystem files_;
  sim::SimFiles port_;
  std::shared_ptr<ReplicaStore> store_;
};

}  // namespace holdfast::scenarios
