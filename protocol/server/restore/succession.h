#pragma once

// The two decisions of a restore that replaces a cluster: whether it can still be undone, and
// whether clients may keep their files (docs/internals/proofs.md, 19).

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/model/replica_store.h"

namespace holdfast::protocol_server {

// Returns true if the restored cluster has chosen nothing, and never will, so that the old cluster
// may be put back.  `stopped` has what ReplicaStore::open() finds in directories of the restored
// cluster.  Requires: their members are stopped, and are not started again after the result true.
bool may_put_back(std::span<const Restored> stopped);

struct Succession {
  // The cluster that is replaced, and its own cluster.earlier_ids.
  std::uint64_t old_cluster = 0;
  std::vector<std::uint64_t> old_earlier_ids{};
  // The cluster from which the backup was taken.  Pass 0 for a rescue with uncertain positions,
  // which may differ from what clients have read.
  std::uint64_t backup_cluster = 0;
  // The metadata of the directories that this restore has set aside.  Requires: none of them is
  // ever started again, or passed to this function for another restore.
  std::vector<Metadata> set_aside{};
  // The highest ListOfMembers::version that the old cluster has reported, if it has answered.
  std::optional<std::uint64_t> reported_version{};
};

struct Inheritance {
  // Why clients need new files.
  enum class Obstacle : std::uint8_t {
    kNone,
    kOtherLog,      // the backup may have other entries than clients have read at its positions
    kNoList,        // no directory has a member list of the old cluster
    kOutdatedList,  // the old cluster has reported a newer list than any directory has
    kMayStillRun,   // the members in `missing` may still find a quorum
  };

  Obstacle obstacle = Obstacle::kNone;
  // The value of cluster.earlier_ids for the restored cluster.  Empty if there is an obstacle.
  std::vector<std::uint64_t> earlier_ids{};
  // The members of the newest list whose present directories are not among those set aside.
  std::vector<NodeId> missing{};
};

Inheritance inheritance_of(const Succession& succession);

}  // namespace holdfast::protocol_server
