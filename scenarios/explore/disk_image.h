#pragma once

// The model checker's model of a member's disk: the stored records, without LevelDB's files.
// Writes are atomic in this model.  The tests of the storage layer check that LevelDB makes them
// atomic too.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/model/replica_store.h"

#include "sim/explore/node_factory.h"

#include "scenarios/explore/explored_store.h"
#include "scenarios/explore/store_trace.h"

namespace holdfast::scenarios {

// The contents of a member's disk.
struct DiskImage {
  std::optional<Metadata> metadata;
  std::map<Position, Action> records;

  // Serialises the image.  Equal images give equal bytes.
  explore::Image bytes() const;

  // Like bytes(), but for the contents that a store reports when it opens this disk: missing
  // metadata is replaced by the default metadata of a new member.
  explore::Image bytes_as_opened() const;

  // Deserialises an image.  Requires: `bytes` was returned by bytes().
  static DiskImage of(const explore::Image& bytes);

  void apply(const WriteBatch& batch);
};

// Returns the disk that a member rebuilds from `image` after damage has destroyed the records of
// all `learned` positions except 0.  Positions that are learned only in memory are treated as
// written, because the member could write them at any time.
explore::Image rebuilt_image(const explore::Image& image, const std::vector<Interval>& learned);

class CheckedStore final : public ExploredStore {
 public:
  // Creates a store with the contents `image`.  If `trace` is not null, every change that the store
  // makes is recorded in it, and it must outlive the store.
  explicit CheckedStore(const explore::Image& image, StoreTrace* trace = nullptr)
      : disk_(DiskImage::of(image)),
        trace_(trace) {}

  const DiskImage& disk() const { return disk_; }

  void refuse_next(bool done) override { refuses_ = done; }

  // Deletions since the last write are not synced, so a power failure may undo any number of them,
  // starting with the latest.
  std::vector<explore::Image> survivors() const override { return images(); }

  void add_state(StateHash& hash) const override;

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;

 private:
  void note(const StoreChange& change);
  const std::vector<explore::Image>& images() const;
  std::vector<explore::Image> made_survivors() const;

  // Returns and clears the failure that refuse_next() has set up.  Nullopt means that the next
  // change succeeds.  Otherwise the change fails, and the value says whether it takes effect
  // nevertheless.
  std::optional<bool> take_refusal() { return std::exchange(refuses_, std::nullopt); }

  DiskImage disk_;
  StoreTrace* trace_;
  StoreTrace::Place place_ = 0;
  std::optional<bool> refuses_;
  // The records deleted since the last write, with one element per deletion, oldest first.
  std::vector<std::vector<Action>> unsynced_;
  // Caches the result of survivors(), because the model checker needs it every time one of the
  // node's fibers runs.  Empty if it has not been computed since the last change.
  mutable std::vector<explore::Image> survivors_;
};

}  // namespace holdfast::scenarios
