#pragma once

// A store for replaying the model checker's counterexamples.  It uses real LevelDB, with simulated
// files that persist across a member's restarts.
//
// Every call is also made on the checker's disk model (CheckedStore), and the two must give the
// same answer.

#include <map>
#include <string>
#include <vector>

#include "sim/disk/file_system.h"

#include "scenarios/explore/disk_image.h"
#include "scenarios/explore/explored_store.h"
#include "scenarios/explore/machine.h"

namespace holdfast::scenarios {

// Holds the files of members while they are down, and the result of comparing LevelDB with the disk
// model.
struct KeptFiles {
  // The saved file systems, keyed by the serialised form of the records that they contain.
  std::map<explore::Image, sim::FileSystemImage> files;
  // The number of power failures after which LevelDB was reopened.
  std::uint64_t reopened = 0;
  // Describes the first difference between LevelDB and the disk model.  Empty if none was found.
  std::string problem;
};

class FileStore final : public ExploredStore {
 public:
  // `kept` must outlive this store.
  FileStore(const explore::Image& image, KeptFiles& kept);

  void refuse_next(bool done) override;
  std::vector<explore::Image> survivors() const override;

  void add_state(StateHash& hash) const override { model_.add_state(hash); }

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;

 private:
  // Records a problem in `kept_` unless `same` is true, which means that LevelDB and the model gave
  // the same answer to the call named `asked`.
  void expect(bool same, const char* asked) const;

  KeptFiles& kept_;
  CheckedStore model_;
  // Mutable because survivors() simulates a power failure on this machine.
  mutable Machine machine_;
};

}  // namespace holdfast::scenarios
