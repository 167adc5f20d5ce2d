#pragma once

// For the judge `restored`: works out from a store's writes what its next start must find.  It
// shares no code with the stores, so that it does not share their errors.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/model/replica_store.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// Belongs to a machine, and outlasts its processes.
class DurableState {
 public:
  // Returns a store that passes each call on to `store`, and shows it to this object.  A start must
  // find the keys of the last `key_positions` positions.  This object must outlive the result.
  // `is_rebuilt` is called after the opening, and says if the store was rebuilt since the last one.
  std::shared_ptr<ReplicaStore> watch(std::shared_ptr<ReplicaStore> store,
                                      std::size_t key_positions,
                                      std::function<bool()> is_rebuilt);

  // Allows the opening that is under way to report learned positions as lost, because the disk has
  // given a repair a reason.
  void allow_lost() { may_lose_ = true; }

  // Returns true, once, if a rebuild has lost so much that the member is no longer a voter.
  bool take_loss_of_state() { return std::exchange(has_lost_state_, false); }

  // Call this when the disk is replaced, or is used by a store that is not watched.  What the next
  // start finds is then taken as given.
  void forget();

  // Returns what the member has lost of its durable state at its last start, or "".
  std::string take_difference();

  // Reports that difference for member `id`.  Also reports, for the judge `migrated`, if the member
  // has written to a directory that still has an old format (below kFormat4), without migrating it.
  void report(JudgeSet& judges, NodeId id);

  // Returns null unless the metadata on the disk is known for sure.
  const Metadata* metadata() const {
    return contents_ && unsure_.empty() ? &contents_->metadata : nullptr;
  }

  // What the store of the present boot was asked to delete.
  struct Deletions {
    std::uint64_t calls = 0;
    // The store has reported that it holds no record below this position.
    Position complete_below;
  };

  const Deletions& deletions() const { return deletions_; }

 private:
  class Store;

  // The records of truncated positions are left out.
  struct Contents {
    static Contents of(const Restored& restored);

    void apply(const WriteBatch& batch);
    void lose(const Restored& restored);
    std::string difference_from(const Restored& restored) const;
    std::string difference_in_votes(const Restored& restored) const;
    std::string difference_in_keys(const Restored& restored) const;

    Metadata metadata;
    Position begin;
    IntervalSet learned;
    std::map<Position, Action> votes;
    std::map<Position, IdempotencyKey> keys;
    LastStamp last_stamp;
  };

  void check_marks(const Metadata& next);
  void check_found(const IntervalSet& lost_before);
  void on_rebuilt(const Restored& restored);
  void on_opened(const Restored& restored, std::size_t key_positions);

  std::optional<Contents> contents_;
  // The writes that have failed since the last start, in order.  Each may be on the disk as a
  // whole, if those before it are.
  std::vector<WriteBatch> unsure_;
  std::string difference_;
  Deletions deletions_;
  bool may_lose_ = false;
  bool has_lost_state_ = false;
  bool has_early_write_ = false;
};

}  // namespace holdfast::properties
