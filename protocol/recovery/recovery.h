#pragma once

// Recovery brings a member to the status VOTING, both at the first start of a log and after the
// member has lost its disk (docs/internals/protocol.md, 9).  Below, n is the number of members and
// q is the size of a quorum.
//
// A lost disk takes the member's promises and votes with it, so the member must return as a
// different acceptor.  An *incarnation* number tells these acceptors apart.  The member asks q
// other members for the highest number that they know for it, and takes the next number, k.  It
// votes only after these three stages:
//   1. Registration: q other VOTING members have made k durable, and so no longer count votes of
//      its earlier incarnations.
//   2. It has learned the chosen value of every position at which those members may have voted
//      together with its earlier incarnations.
//   3. Confirmation: q other members have durably recorded that k is about to vote.  This
//      distinguishes an incarnation that votes from one that was lost after it began to register.
//
// The status changes as follows:
//   EMPTY      -> STARTING    two rounds of requests show that all members are new
//   STARTING   -> VOTING      all members are STARTING or VOTING, or one is VOTING
//   EMPTY      -> RECOVERING  q other members are VOTING
//   STARTING   -> RECOVERING  the member's id already has an incarnation number
//   RECOVERING -> VOTING      the three stages above are complete
//   VOTING     -> RECOVERING  more than n - q others know a later incarnation that voted
//
// A VOTING member is *outnumbered* if another member knows a higher incarnation for its id.  The
// member then asks the others whether a later incarnation has voted.  If q - 1 of them know of
// none, the member keeps voting, under a new number above all known ones.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/paxos/catchup.h"
#include "protocol/paxos/coordinator.h"
#include "protocol/recovery/witness.h"

namespace holdfast {

// The progress of a member's recovery, for operators.
struct RecoveryReport {
  // What the member is waiting for.
  enum class Wait : std::uint8_t {
    kNothing,       // The member is VOTING.
    kAnswers,       // The member is asking the others for their status.
    kInitialise,    // All members are EMPTY, and an operator must initialise the log.
    kFirstStart,    // The log is being initialised.
    kVoters,        // The disk was lost, and recovery is blocked until more other members vote.
    kNeverReturns,  // The disk was lost, and the log has too few members for a recovery.
    kRegistration,  // The member is registering its new incarnation with the others.
    kRange,         // The member is learning the positions that it missed.
    kConfirmation,  // The member is telling the others that it is about to vote.
    kMembership,    // This machine is not a member yet, or was removed.
  };

  Wait wait = Wait::kAnswers;
  // The number of members with each status in the last round of replies, including this member.
  std::size_t voting = 0;
  std::size_t recovering = 0;
  std::size_t starting = 0;
  std::size_t empty = 0;
  // The number of other VOTING members that a recovery needs.
  std::size_t voters_needed = 0;
  Incarnation incarnation;
  // For kRange only: the last position that the member must learn.
  Position end;

  // Says in words what the member is waiting for, and what to do if an operator has to act.
  std::string text() const;
};

class Recovery {
 public:
  // The other parts of the member, which must outlive this object.
  struct Parts {
    Proposer& proposer;
    CatchUp& catchup;
    Coordinator& coordinator;
    Witness& witness;
    ReplicaListener& listener;
  };

  Recovery(Proposer::Wiring wiring, const Parts& parts)
      : w_(wiring),
        proposer_(parts.proposer),
        catchup_(parts.catchup),
        coordinator_(parts.coordinator),
        witness_(parts.witness),
        listener_(parts.listener),
        outnumbered_(wiring.scheduler) {}

  // The background loop that brings the member to VOTING and keeps it there.  Run it in its own
  // fiber.
  void run();

  // Call when another member knows a higher incarnation for this member than the one in its data
  // directory, and when the Witness has found that the directory is an older copy.
  void on_outnumbered() { outnumbered_.notify_all(); }

  // Call when a new member list has taken effect.
  void on_members_changed() { outnumbered_.notify_all(); }

  const RecoveryReport& report() const { return report_; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  using PeerStatus = Proposer::PeerStatus;
  using PeerStatuses = std::vector<PeerStatus>;

  // Whether the data directory is current.  It is an old copy (kNo) if a later incarnation of this
  // member may have voted.  No answer is remembered, because a second directory may run at any
  // time.
  enum class Current : std::uint8_t { kUnknown, kYes, kNo };

  bool outnumbered() const;

  // Returns true if the member list has changed since the current attempt began, or the directory
  // has turned out to be an older copy.  The replies collected so far then no longer count.
  bool is_over() const { return version_ != w_.members.version() || witness_.has_objection(); }

  void vote_until_outnumbered();
  void announce();
  template <typename Which>
  std::size_t count_others(const PeerStatuses& heard, Which which) const;
  bool votes(const PeerStatus& t) const;
  bool vouches(const PeerStatus& t) const;
  Current ask_whether_current();
  bool register_twice(Incarnation number);
  void attend_first_start();
  bool confirm_all_empty(const PeerStatuses& first);
  void renumber();
  void start_over();
  void take_number();
  bool give_up_if_outnumbered();
  bool has_next_incarnation(Incarnation above);
  void give_up(std::string why);
  void recover();
  bool learn_up_to(Position end);
  bool confirm();
  PeerStatuses ask(const RecoverRequest& request);
  void note(const PeerStatuses& heard);
  void pause();

  Status status() const { return w_.replica.image().metadata().status; }

  const Configuration& members() const { return w_.members.now(); }

  Proposer::Wiring w_;
  Proposer& proposer_;
  CatchUp& catchup_;
  Coordinator& coordinator_;
  Witness& witness_;
  ReplicaListener& listener_;
  Event outnumbered_;
  // The version of the member list when the current attempt began.
  std::uint64_t version_ = 0;
  // True once q other members have confirmed, since this process started, that they know the
  // incarnation under which this member votes.
  bool announced_ = false;
  // The new incarnation under which an outnumbered member will keep voting once enough others have
  // registered it.
  Incarnation next_;
  RecoveryReport report_;
  // If the member is outnumbered this many times in one run of its process, a second process must
  // be using the same id, and the member stops.
  static constexpr unsigned kOutnumberedMax = 8;
  unsigned outnumbered_times_ = 0;
};

}  // namespace holdfast
