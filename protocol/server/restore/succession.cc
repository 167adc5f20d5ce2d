#include "protocol/server/restore/succession.h"

#include <algorithm>
#include <set>

#include "protocol/link/heritage.h"
#include "protocol/model/quorum.h"

namespace holdfast::protocol_server {
namespace {

// Returns true if the directory is the one that the restore wrote, and has no record beyond those
// of the backup.  These end at the slot just below the position at which the log goes on.
bool is_as_restored(const Restored& directory) {
  const Metadata& metadata = directory.metadata;
  return metadata.status == Status::kVoting && metadata.incarnation == Incarnation{} &&
         metadata.list && !metadata.list->gaps.empty() &&
         directory.end <= metadata.list->gaps.list().back().last;
}

// Returns true if `all` has the directory with which `member` votes.  A directory that does not
// vote proves nothing: the member's name may lead to a new machine, while the old one still runs.
// Neither does the directory of an earlier incarnation, or of a former holder of the id.
bool is_set_aside(const ListedMember& member, const std::vector<Metadata>& all) {
  Incarnation latest = member.first_life;
  for (const Metadata& directory : all) {
    latest = std::max(latest, directory.known.of(member.id));
    if (directory.list) latest = std::max(latest, directory.list->known.of(member.id));
  }
  return std::ranges::any_of(all, [&](const Metadata& directory) {
    return directory.member == member.id && directory.status == Status::kVoting &&
           directory.incarnation >= latest;
  });
}

}  // namespace

bool may_put_back(std::span<const Restored> stopped) {
  std::set<NodeId> unused;
  std::size_t members = 0;
  for (const Restored& directory : stopped) {
    if (!is_as_restored(directory)) continue;
    unused.insert(directory.metadata.member);
    members = std::max(members, directory.metadata.list->members.size());
  }
  return members != 0 && Quorum(members).lost(unused.size());
}

Inheritance inheritance_of(const Succession& succession) {
  using Obstacle = Inheritance::Obstacle;
  std::vector<std::uint64_t> ids = succession.old_earlier_ids;
  ids.push_back(succession.old_cluster);
  if (std::ranges::count(ids, succession.backup_cluster) == 0) return {Obstacle::kOtherLog};

  std::vector<Metadata> own;
  MemberListPtr newest;
  for (const Metadata& directory : succession.set_aside) {
    if (directory.cluster != succession.old_cluster) continue;
    own.push_back(directory);
    if (directory.list && (!newest || directory.list->version > newest->version))
      newest = directory.list;
  }
  if (!newest) return {Obstacle::kNoList};
  if (succession.reported_version > newest->members_version()) return {Obstacle::kOutdatedList};

  std::vector<NodeId> missing;
  for (const ListedMember& member : newest->members)
    if (!is_set_aside(member, own)) missing.push_back(member.id);
  // Half of the members would be enough to stop this list.  But the next list may be chosen
  // already, and only a quorum of this one meets every quorum of that one.
  const std::size_t members = newest->members.size();
  if (!Quorum(members).reached(members - missing.size()))
    return {Obstacle::kMayStillRun, {}, missing};
  while (ids.size() > protocol_link::Heritage::kEarlierIdsMax)
    ids.erase(ids.begin());
  return {Obstacle::kNone, ids, missing};
}

}  // namespace holdfast::protocol_server
