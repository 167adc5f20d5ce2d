#pragma once

// Pure functions that plan a membership change as a series of steps, each of which adds or removes
// at most one member.  The *goal* is the requested list of members, and a *newcomer* is a machine
// in the goal that is not a member yet.
//
// If two lists differ by one member, every quorum of one overlaps every quorum of the other, so
// both lists may be in use at once (docs/internals/proofs.md, 12).

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/member_list.h"

namespace holdfast {

// Returns true if `a` and `b` are the same member.  Equal ids are not enough: a different data
// directory under the same id is a different member.
bool is_same(const ListedMember& a, const ListedMember& b);

// The status of a member or newcomer, as the coordinator sees it during a change.
struct MachineStatus {
  NodeId id;
  DirectoryId directory;
  // For a member: true if it votes.  For a newcomer: true if it has never voted, has caught up with
  // the log, and knew the current member list when it answered.
  bool ready = false;
  // True if the machine does not answer.  A member counts as silent after several election
  // timeouts.
  bool silent = false;
  // For a newcomer that is not ready: the reason, worded to follow the newcomer's name in a
  // sentence.
  std::string why{};
  // True if the newcomer cannot become ready without an operator's help.
  bool hopeless = false;
  // For a silent newcomer: true if no call to it has failed, so that it may only be slow.
  bool may_be_slow = false;
};

struct MemberStep {
  enum class Kind : std::uint8_t {
    kDone,      // The members already match the goal.
    kWrite,     // The coordinator should write the list `next`.
    kHandOver,  // This member must leave, and should first hand over to another coordinator.
    kWait,      // No step is possible yet, and `why` gives the reason.
  };

  Kind kind = Kind::kDone;
  MemberList next{};
  std::string why{};
};

// Assigns an id to each newcomer in the goal that has none.  It picks the lowest id that no member
// has ever had or, failing that, the free id that has been used least often.  It avoids used ids
// because a removed member that is still running would receive the connections meant for the
// newcomer.  Returns false if there are too few free ids.
bool give_ids(MemberList& list);

// Returns the next step from the list `now` towards its goal, for the coordinator `self`.  Silent
// members that must leave are removed first, then newcomers are added, then the other leaving
// members are removed, with `self` last.  No step leads to a list in which fewer than a quorum are
// ready.
MemberStep next_step(const MemberList& now,
                     const std::vector<MachineStatus>& statuses,
                     NodeId self);

// Returns a message about the first newcomer in the goal that is not ready, or an empty string if
// all are ready.
std::string missing_newcomer(const MemberList& now, const std::vector<MachineStatus>& statuses);

// Sets the incarnation numbers in the list `next` before it is written.  An incarnation number
// distinguishes the data directories used under one member id, and only the votes of the highest
// incarnation count.  A joining member gets its first incarnation.  The incarnation of a leaving
// member is raised, so that its directory can never vote again.  In both cases the new incarnation
// is above all that `next` or `seen` holds for that id.  `seen` holds the incarnations that the
// coordinator has heard of.
void seal(MemberList& next, const MemberList& before, const Incarnations& seen);

}  // namespace holdfast
