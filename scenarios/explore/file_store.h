#pragma once

// A member's disk for a schedule that is tried as the simulator would: real LevelDB on simulated
// files, which go from life to life.
//
// The checker's idea of a disk is kept beside it, asked for the same, and must answer the same.

#include <map>
#include <string>
#include <vector>

#include "sim/disk/file_system.h"

#include "scenarios/explore/disk_image.h"
#include "scenarios/explore/explored_store.h"
#include "scenarios/explore/machine.h"

namespace holdfast::scenarios {

// The disks of members that are down.
struct KeptFiles {
  // By what the records in them are.
  std::map<explore::Image, sim::FileSystemImage> files;
  // Power losses after which LevelDB was opened again.
  std::uint64_t reopened = 0;
  // Where LevelDB and the checker's idea of a disk differ; empty: nowhere so far.
  std::string problem;
};

class FileStore final : public ExploredStore {
 public:
  // `kept` outlives it.
  FileStore(const explore::Image& image, KeptFiles& kept);

  void refuse_next(bool done) override;
  std::vector<explore::Image> survivors() const override;

  void add_state(StateHash& hash) const override { model_.add_state(hash); }

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;

 private:
  // Both must say the same of what they were asked for.
  void expect(bool same, const char* asked) const;

  KeptFiles& kept_;
  CheckedStore model_;
  // Asking what survives takes its power away.
  mutable Machine machine_;
};

}  // namespace holdfast::scenarios
