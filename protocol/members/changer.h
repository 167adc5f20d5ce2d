#pragma once

// Takes the members of a log from the present ones to those wanted.
//
// The goal stands in the list itself, so that any coordinator goes on where another one ended.
// Nothing is written before every newcomer has answered.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/members/newcomers.h"
#include "protocol/paxos/coordinator.h"
#include "protocol/paxos/elector.h"
#include "protocol/paxos/member_steps.h"

namespace holdfast {

// What a new goal does to one that is not reached yet.
enum class OpenGoal : std::uint8_t { kStays, kReplaced };

class Changer {
 public:
  Changer(Proposer::Wiring wiring,
          NonVoterChannel& non_voter_channel,
          Coordinator& coordinator,
          Elector& elector);

  // For fibers, on the member that coordinates.  Makes `goal` the members of the log, and returns
  // when they are and a quorum of them has the list on its disks, or when this member cannot go on.
  // kDeadline without a reason: the change is under way, and goes on by itself.  kNewMembers with a
  // reason: it began, and another goal has taken its place.  After any other failure with a reason,
  // and after kNotElected and kBusy, nothing was written; after the rest the list may have changed.
  // Newcomers are called at their addresses, and have `patience` to learn the log; one without an
  // id gets an unused one.  `version`: of the list that the caller saw; refused if the members have
  // changed since.
  ChangeResult change(std::vector<ListedMember> goal,
                      std::optional<std::uint64_t> version,
                      Duration patience,
                      OpenGoal open = OpenGoal::kStays);

  // Returns why it refuses; empty: it has made its change.
  using Edit = std::function<std::string(Retention&)>;

  // For fibers, on the member that coordinates.  Writes a list with the same members and goal,
  // between two steps of any change.  kBadMembers: `edit` refused.  Requires: the log has a list.
  ChangeResult change_retention(const Edit& edit, Instant deadline);

  // For a fiber of its own: goes on with a goal while this member coordinates.
  void drive();

  // A term began or ended, or the members changed.
  void on_news() { news_.notify_all(); }

  Newcomers& newcomers() { return newcomers_; }

  const Newcomers& newcomers() const { return newcomers_; }

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

  // What an open change waits for; empty: nothing, or there is none.
  const std::string& waits_for() const { return waits_for_; }

 private:
  class Stepping;

  ChangeResult begin(MemberList& list, Duration patience);
  std::vector<Standing> look(MemberList& list, Instant deadline);
  ChangeResult take(MemberStep step, const MemberList& list);
  ChangeResult hand_over(const MemberList& next);

  bool has_open_goal() const { return !w_.members.describe().goal.empty(); }

  bool has_reached(const std::vector<ListedMember>& goal) const;
  std::vector<NodeId> founders_kept(const MemberList& list) const;

  Proposer::Wiring w_;
  Coordinator& coordinator_;
  Elector& elector_;
  Newcomers newcomers_;
  Event news_;
  // Either change(), drive() or change_retention() is taking a step; and it is the last.
  bool stepping_ = false;
  bool changes_retention_ = false;
  // Members that have not answered since they were asked then.
  std::map<NodeId, Instant> unanswered_since_;
  std::string waits_for_;
};

}  // namespace holdfast
