#pragma once

// Keeps copies of simulated disks, for the fault in which a disk is replaced by an older copy.  It
// also decides whether the cluster must survive that fault.  The cluster must survive it if the
// affected member can reach a witness: another member that has heard of a vote which the copy
// lacks (heard_votes.h).

#include <cstdint>
#include <map>
#include <vector>

#include "protocol/node.h"

#include "storage/memory_store.h"

#include "scenarios/cluster/copies/heard_votes.h"

namespace holdfast::scenarios {

class OlderCopies {
 public:
  // Another member that is up and can be reached, and how often it has booted (`life`).
  struct Other {
    const Node* node;
    std::uint64_t life;
    // DurableState::metadata() of its disk.
    const Metadata* durable;
  };

  // Must get the events of all members.
  HeardVotes& heard_votes() { return heard_; }

  // Stores a copy of a disk under the id `copy`.  `node` is the member that uses the disk, or null
  // while that member is down.  `durable` is the metadata on the disk, or null if that is unknown.
  void take(std::uint64_t copy,
            const Node* node,
            const storage::MemoryImage& image,
            const Metadata* durable);

  // True if one of `others` remembers a later state of the disk of member `id` than the copy holds.
  bool would_be_noticed(NodeId id, std::uint64_t copy, const std::vector<Other>& others) const;

  // Replaces the contents of `image` by the copy.  Member `id` then counts as suspect, which means
  // that it runs on an older copy, until clear() is called.
  void put_back(NodeId id,
                std::uint64_t copy,
                const std::vector<Other>& others,
                storage::MemoryImage& image);

  bool is_suspect(NodeId id) const { return suspects_.contains(id); }

  void clear(NodeId id) { suspects_.erase(id); }

  // A member that starts asks the others what they remember of its disk.  This function reports
  // that a fault has kept the witnesses from answering the suspect member `id` in time.
  void gave_up_waiting(NodeId id);

  // Call when member `id` has read its disk at a start.  It stays a witness against an older copy
  // only if its stored metadata, `durable`, shows a later state than that copy.  This must be
  // decided now, because later the metadata may describe a boot of the copy itself.
  void on_restored(NodeId id, const Metadata* durable);

  // Requires: is_suspect(id).
  const auto& witnesses_of(NodeId id) const { return suspects_.at(id).witnesses; }

  // True if a vote by the suspect member `id` must not be reported as a bug, because no witness
  // could tell that member that its disk is an older copy.  `up` lists all members that are up.
  bool is_excused(NodeId id, const std::vector<Other>& up) const;

  // The suspect members that have stopped waiting.
  std::vector<NodeId> impatient() const;

 private:
  struct Copy {
    storage::MemoryImage image;
    Incarnation incarnation;
    // The count of its synced batches (protocol/model/lineage.h), if that is known.
    std::optional<std::uint64_t> count;
    // The members that the copy's owner, after a restart, would ask about the last state of its
    // disk that they remember.  Empty if the owner was down or not allowed to vote when the copy
    // was taken.
    std::vector<NodeId> members;
    // The result of HeardVotes::on_copy().
    std::uint64_t proposals = 0;
    // The version of the list on the copy.
    std::optional<std::uint64_t> version;

    // True if another member's metadata, `stored`, remembers a later state of the disk of `owner`
    // than this copy holds.
    bool is_older_than_mark(NodeId owner, const Metadata* stored) const;
  };

  struct Suspect {
    // The members that were witnesses when the copy replaced the disk, each with how often it had
    // booted by then.
    std::map<NodeId, std::uint64_t> witnesses;
    std::uint64_t copy = 0;
    bool gave_up_waiting = false;
  };

  std::map<NodeId, std::uint64_t> witnesses(NodeId id,
                                            std::uint64_t copy,
                                            const std::vector<Other>& others) const;

  HeardVotes heard_;
  std::map<std::uint64_t, Copy> copies_;
  std::map<NodeId, Suspect> suspects_;
};

}  // namespace holdfast::scenarios
