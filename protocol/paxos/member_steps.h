#pragma once

// From one list of members to another, one member at a time, as plain functions.
//
// Any quorum of a list meets any quorum of a list that differs by one member, so both may be in use
// at once (docs/internals/proofs.md, 12).

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/member_list.h"

namespace holdfast {

// The same member, not only the same id: another directory under an id is another member.
bool is_same(const ListedMember& a, const ListedMember& b);

// What a coordinator knows of somebody whom a change is about.
struct Standing {
  NodeId id;
  DirectoryId directory;
  // Votes, or is a newcomer that has answered under the present list and never voted.
  bool ready = false;
  // Has not answered for several election timeouts.
  bool silent = false;
  // Of a newcomer that is not ready: what it lacks, after its name.
  std::string why{};
  // It will never be ready as it is.
  bool hopeless = false;
};

struct MemberStep {
  enum class Kind : std::uint8_t {
    kDone,      // the members are those wanted
    kWrite,     // `next` is to be written
    kHandOver,  // this member is to leave, and another should coordinate first
    kWait,      // `why` says for what
  };

  Kind kind = Kind::kDone;
  MemberList next{};
  std::string why{};
};

// Gives each newcomer of the goal that has no id the lowest that no member ever had, or else the
// free one that was used least: a former holder that still runs would take the newcomer's
// connections.  False: too few are free.
bool give_ids(MemberList& list);

// The next step from `now` to its goal, taken by member `self`.  First come silent members that
// leave, then newcomers, then the others that leave, `self` last.  No step leads to a list of which
// no quorum is ready.
MemberStep next_step(const MemberList& now, const std::vector<Standing>& standing, NodeId self);

// The first newcomer of the goal that is not ready, in words; empty: all are.
std::string missing_newcomer(const MemberList& now, const std::vector<Standing>& standing);

// Gives newcomers their first incarnations, and closes those of members that leave: both above
// every number that was ever registered.  `seen`: those the writer has heard of.
void seal(MemberList& next, const MemberList& before, const Incarnations& seen);

}  // namespace holdfast
