#pragma once

// A ReplicaStore (a replica's durable state) in memory, for simulated runs that test the protocol
// and not the storage.  It has the same contract and the same behaviour in crashes as the LevelDB
// store, but does not serialize its records.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// The contents of one replica's disk.  The image outlives the stores that open it, one for each
// boot.
class MemoryImage {
 public:
  MemoryImage() = default;
  // Requires: no store has this image open.
  ~MemoryImage();

  MemoryImage(const MemoryImage&) = delete;
  MemoryImage& operator=(const MemoryImage&) = delete;

  // Simulates a power failure, which may undo the most recent deletions since the last write.
  // `key` is the random seed that decides how many are undone.  Requires: no store has this image
  // open.
  void power_fail(std::uint64_t key);

  // Erases all contents.  Requires: no store has this image open.
  void wipe();

  // Replaces the contents with a copy of those of `other`.  Requires: no store has this image open.
  void copy_from(const MemoryImage& other);

  // These two return the current contents.  They may be called while a store has the image open.
  const std::optional<Metadata>& metadata() const { return metadata_; }

  const std::map<Position, Action>& records() const { return records_; }

 private:
  friend class MemoryStore;

  bool open_ = false;
  std::optional<Metadata> metadata_;
  std::map<Position, Action> records_;
  // The records removed by each call of erase_below() since the last write, oldest call first.
  std::vector<std::vector<Action>> unsynced_erasures_;
};

class MemoryStore : public ReplicaStore {
 public:
  // `image` must outlive the store.  See LevelDbOptions for `key_positions`.
  explicit MemoryStore(MemoryImage& image, std::size_t key_positions = Restored::kKeyPositionsMax)
      : image_(image),
        key_positions_(key_positions) {}

  ~MemoryStore() override;

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;

 private:
  MemoryImage& image_;
  const std::size_t key_positions_;
  bool opened_ = false;
};

}  // namespace holdfast::storage
