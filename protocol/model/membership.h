#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/env/hash.h"

#include "protocol/model/quorum.h"
#include "protocol/model/types.h"

namespace holdfast {

// Who votes, and how many votes decide.
struct Configuration {
  // Ascending, distinct.
  std::vector<NodeId> members;

  Quorum quorum() const { return Quorum(members.size()); }

  bool contains(NodeId id) const { return std::binary_search(members.begin(), members.end(), id); }
};

// The members that a log is configured with.  Who votes now is for class Members to say.
class Membership {
 public:
  // Requires: members are ascending, distinct, not empty, and none is 0.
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

  // The same, for programs that were written when a position was asked for.
  const Configuration& at(Position) const { return configuration_; }

  // Names this member list in envelopes and directories.
  std::uint64_t digest() const { return digest_; }

 private:
  Configuration configuration_;
  std::uint64_t digest_ = 0;
};

}  // namespace holdfast
