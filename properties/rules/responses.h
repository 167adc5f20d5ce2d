#pragma once

// Rules for the responses that members give to clients and operators.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "protocol/env/time.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// For the judge `settings`.  Checks the order of steps in `member move`: no member may call the new
// address before all others have recorded the moved copy, and so refuse the original
// (docs/internals/proofs.md, 13).  The simulator does not keep the original running, so a wrong
// order would do no visible harm there.
class MoveOrder {
 public:
  void on_recorded(NodeId by, NodeId moved) { recorded_by_[moved].insert(by); }

  // Call when member `id`, whose list has `members`, begins to call `moved` at its new address.
  void check_call(JudgeSet& judges, NodeId id, NodeId moved, const std::vector<NodeId>& members);

 private:
  std::map<NodeId, std::set<NodeId>> recorded_by_;
};

// For the judge `access`.  A machine may give out an entry only if it knows all changes of roles
// and revocations from before that entry.  It does not matter whether those changes shut the client
// out, because a machine that lacks them cannot tell.
class RoleChanges {
 public:
  // The member list `version` has made a change, which was chosen before the position `after`.
  void on_change(Position after, std::uint64_t version) { versions_[after] = version; }

  // True if a machine with the member list `version` lacks the latest change.
  bool is_behind(std::uint64_t version) const {
    return !versions_.empty() && version < versions_.rbegin()->second;
  }

  // Returns the first position that a machine with the member list `version` must not give out.
  std::optional<Position> first_forbidden(std::uint64_t version) const;

  // Call when machine `id`, which has the member list `version`, gives out the entry at `position`.
  void check_entry(JudgeSet& judges, NodeId id, std::uint64_t version, Position position) const;

 private:
  std::map<Position, std::uint64_t> versions_;
};

// For the judge `fresh`.  A coordinator must report the members that are cut off from it.  It gets
// two election timeouts for that, counted again from each new ballot or member list.
class CutOffReports {
 public:
  // The status that a machine has given, and the truth at that time.
  struct Answer {
    Instant at;
    Duration election_timeout;
    std::vector<NodeId> reported;
    std::vector<NodeId> cut_off;
  };

  // Requires: the facts show machine `id` as a coordinator.
  void check(JudgeSet& judges, NodeId id, const Answer& answer);

 private:
  // When a status first showed a coordinator with this ballot and this version of the list.
  std::map<std::pair<Ballot, std::uint64_t>, Instant> terms_;
};

}  // namespace holdfast::properties
