#pragma once

// The sets of member ids from which quorums are computed.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/env/hash.h"

#include "protocol/model/quorum.h"
#include "protocol/model/types.h"

namespace holdfast {

// A set of voting members.
struct Configuration {
  // The ids in ascending order, without duplicates.
  std::vector<NodeId> members;

  Quorum quorum() const { return Quorum(members.size()); }

  bool contains(NodeId id) const { return std::binary_search(members.begin(), members.end(), id); }
};

// The members that a log was first configured with (its founders).  For the current members, see
// class Members (protocol/replica/members.h).
class Membership {
 public:
  // Requires: `members` is not empty, is in ascending order, has no duplicates, and does not
  // contain 0.
  explicit Membership(std::vector<NodeId> members) : configuration_{std::move(members)} {
    HOLDFAST_REQUIRE(!configuration_.members.empty());
    std::uint64_t digest = 0;
    NodeId before{0};
    for (const NodeId id : configuration_.members) {
      HOLDFAST_REQUIRE(before < id, before, id);
      digest = mix(digest, id.value);
      before = id;
    }
    digest_ = digest;
  }

  const Configuration& founders() const { return configuration_; }

  // Returns founders() and ignores the position.  Kept for programs written against earlier
  // releases.
  const Configuration& at(Position) const { return configuration_; }

  // Returns a hash of the ids, which identifies this member list in messages and data directories.
  std::uint64_t digest() const { return digest_; }

 private:
  Configuration configuration_;
  std::uint64_t digest_ = 0;
};

}  // namespace holdfast
