#pragma once

// Changer carries out membership changes: it adds or removes one member at a time until the log has
// the requested members, which are called the *goal*. A *newcomer* is a machine in the goal that is
// not a member yet.
//
// The goal is stored in the replicated member list, so any coordinator (leader) can continue a
// change that another one began.  Nothing is written until every newcomer has answered.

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

// What happens to an unfinished change when a new one is requested: it continues and the new one is
// refused, or the new one replaces it.
enum class OpenGoal : std::uint8_t { kStays, kReplaced };

class Changer {
 public:
  Changer(Proposer::Wiring wiring,
          NonVoterChannel& non_voter_channel,
          Coordinator& coordinator,
          Elector& elector);

  // Changes the members of the log to `goal`.  Returns when the change is complete and a quorum of
  // the new members has the list on disk, or when this member cannot continue.  Call only from a
  // fiber, on the coordinator.
  //
  // Newcomers are contacted at their addresses, and must catch up with the log within the timeout
  // `patience`.  A newcomer without an id gets an unused one.  If `version` is given, it is the
  // version of the member list that the caller saw, and the change is refused if the list has
  // changed since.
  //
  // A ChangeResult (protocol/paxos/coordinator.h) has a failure code and an optional text `why`:
  // * kDeadline without `why`: the change has begun, and continues in the background.
  // * kNewMembers with `why`: the change began, but another goal has replaced it.
  // * kNotElected, kBusy, or any other failure with `why`: nothing was written.
  // * Any other failure: the member list may have changed.
  ChangeResult change(std::vector<ListedMember> goal,
                      std::optional<std::uint64_t> version,
                      Duration patience,
                      OpenGoal open = OpenGoal::kStays);

  // A function that modifies the retention settings, which limit the age and size of the log.  It
  // returns an empty string on success, or the reason why it refuses.
  using Edit = std::function<std::string(Retention&)>;

  // Applies `edit` to the retention settings.  They are stored in the member list, so this writes a
  // new list with the same members and goal.  If a membership change is under way, the new list is
  // written between two of that change's lists.  Fails with kBadMembers if `edit` refuses.  Call
  // only from a fiber, on the coordinator.
  ChangeResult change_retention(const Edit& edit, Instant deadline);

  // Like change_retention(), for any setting of the list.  `edit` must leave the members alone.  If
  // it raises the format, every member has to confirm the change.
  using ListEdit = std::function<std::string(MemberList&)>;
  ChangeResult change_settings(const ListEdit& edit, Instant deadline);

  // Waits until drive() has brought the member list of an older log to format 4.  The functions
  // above all begin with this wait.  Fails with kBusy or kNotElected.  Call only from a fiber.
  ChangeResult await_current_list(Instant deadline);

  // The background loop that migrates an older list and continues an unfinished change while this
  // member is the coordinator.  Run it in its own fiber.
  void drive();

  // Call when a term of this member as coordinator has begun or ended, or the members have changed.
  void on_news() { news_.notify_all(); }

  Newcomers& newcomers() { return newcomers_; }

  const Newcomers& newcomers() const { return newcomers_; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Says in words what the unfinished change is waiting for.  Empty if there is no such change or
  // it is not waiting.
  const std::string& waits_for() const { return waits_for_; }

  // Returns true while change_settings() writes a list.
  bool is_changing_settings() const { return changes_retention_; }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  class Stepping;

  ChangeResult begin(MemberList& list, Duration patience);
  std::vector<MachineStatus> look(MemberList& list, Instant deadline);
  ChangeResult take(MemberStep step, const MemberList& list);
  ChangeResult hand_over(const MemberList& next);
  ChangeResult write_settings(MemberList next);
  ChangeResult migrate_list();

  bool has_open_goal() const { return !w_.members.describe().goal.empty(); }

  bool has_reached(const std::vector<ListedMember>& goal) const;

  Proposer::Wiring w_;
  Coordinator& coordinator_;
  Elector& elector_;
  Newcomers newcomers_;
  Event news_;
  // `stepping_` is true while change(), drive() or change_settings() is preparing or writing a
  // member list.  `changes_retention_` is true if the function doing so changes only settings.
  bool stepping_ = false;
  bool changes_retention_ = false;
  // For each member that has not answered a status request, the time of the first unanswered
  // request.
  std::map<NodeId, Instant> unanswered_since_;
  std::string waits_for_;
};

}  // namespace holdfast
