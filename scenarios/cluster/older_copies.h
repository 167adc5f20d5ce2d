#pragma once

// Copies of simulated disks, and when a cluster promises to survive that one is put back: while a
// member that remembers more can be reached (protocol/recovery/witness.h).

#include <cstdint>
#include <map>
#include <vector>

#include "protocol/node.h"

#include "storage/memory_store.h"

namespace holdfast::scenarios {

class OlderCopies {
 public:
  // A member that is up, and that the one in question has a link to.
  struct Other {
    const Node* node;
    std::uint64_t life;
  };

  // `node`: null while it is down.
  void take(std::uint64_t copy, const Node* node, const storage::MemoryImage& image);

  // Whether one of `others` remembers more of the member than the copy shows.
  bool would_be_noticed(NodeId id, std::uint64_t copy, const std::vector<Other>& others) const;

  // Puts the records of the copy into `image`.  The member is suspect until clear().
  void put_back(NodeId id,
                std::uint64_t copy,
                const std::vector<Other>& others,
                storage::MemoryImage& image);

  bool is_suspect(NodeId id) const { return suspects_.contains(id); }

  void clear(NodeId id) { suspects_.erase(id); }

  // Its wait for the answers of the others has ended without all of them.
  void gave_up_waiting(NodeId id);

  // Of a suspect that begins to vote: nobody could tell it.  `up` are all members that are up.
  bool is_excused(NodeId id, const std::vector<Other>& up) const;

 private:
  struct Copy {
    storage::MemoryImage image;
    // At least what it shows.
    Watermark watermark;
    // Whom it would ask; empty: it is of no voter.
    std::vector<NodeId> members;
  };

  struct Suspect {
    // The lives of those that remember more.
    std::map<NodeId, std::uint64_t> witnesses;
    bool gave_up_waiting = false;
  };

  std::map<NodeId, std::uint64_t> witnesses(NodeId id,
                                            std::uint64_t copy,
                                            const std::vector<Other>& others) const;

  std::map<std::uint64_t, Copy> copies_;
  std::map<NodeId, Suspect> suspects_;
};

}  // namespace holdfast::scenarios
