#pragma once

// Records the changes that the members' stores made during a search of the model checker, so that
// storage_check.h can repeat them on LevelDB.  Each distinct sequence of changes between a boot and
// the end of a process is recorded once.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "protocol/model/replica_store.h"

#include "sim/explore/node_factory.h"

namespace holdfast::scenarios {

// One call to a store: an open, a write or a deletion.
struct StoreChange {
  enum class Kind : std::uint8_t { kOpen, kWrite, kErase };

  Kind kind = Kind::kOpen;
  explore::Image image;       // For kOpen: the contents of the disk.
  WriteBatch batch;           // For kWrite: the batch that is written.
  Position bound;             // For kErase: records below this position are deleted.
  std::size_t records_max{};  // For kErase: the maximum number of records to delete.
};

// A prefix tree of sequences of changes: sequences that begin with the same changes share those
// steps.
class StoreTrace {
 public:
  // Identifies a step in the tree.  Place 0 is the root, whose children are the changes of the kind
  // kOpen.
  using Place = std::uint32_t;

  struct Step {
    Place before = 0;
    std::uint32_t depth = 0;  // The number of changes on the path from the root to this step.
    StoreChange change;
  };

  // Returns the step that follows `before` with this change.  Adds the step if it is new.
  Place add(Place before, const StoreChange& change);

  // Returns the number of steps.  Their places are 1 to steps(), in the order in which they were
  // added, so each step has a higher number than its parent.
  std::size_t steps() const { return steps_.size(); }

  const Step& step(Place place) const { return steps_[place - 1]; }

  // Returns the path of steps from the initial kOpen to `place`.
  std::vector<Place> way_to(Place place) const;

 private:
  std::vector<Step> steps_;
  std::map<std::pair<Place, std::string>, Place> known_;
};

}  // namespace holdfast::scenarios
