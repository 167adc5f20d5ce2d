#pragma once

// The proposer's side of Paxos (Lamport, "Paxos Made Simple", section 2.2), as straight-line code.
// promise() is phase 1, write() is phase 2, and fill() repeats both until a position is *learned*,
// which means that this replica knows its chosen value.  The class also sends the requests for
// other members' statuses and learned values, which a member needs when it has lost its disk or has
// fallen behind.
//
// An *explicit* promise is for one position, and an *implicit* promise is for all positions that
// have no record.  An incarnation numbers the data directories of a member: it is 0 at first, and
// rises when the member replaces a lost disk.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

#include "protocol/fiber/gather.h"
#include "protocol/paxos/ballots.h"
#include "protocol/paxos/requests.h"
#include "protocol/replica/members.h"
#include "protocol/replica/peers.h"
#include "protocol/replica/replica.h"

namespace holdfast {

// The result of a Paxos phase.
enum class Phase : std::uint8_t {
  kAccepted,   // A quorum accepted.
  kRejected,   // A member has promised a higher ballot.
  kIgnored,    // Too few members are voting.
  kTruncated,  // A member has truncated the position.
  kLearned,    // A member has already learned the chosen value.
  kTimedOut,
  kNewMembers,  // The member list changed during the phase.
};

struct PromiseOutcome {
  Phase phase = Phase::kTimedOut;
  // For kRejected: the highest ballot in the rejections.
  Ballot ballot;
  // For kAccepted of an explicit promise: the vote with the highest ballot among the replies, if
  // any.  For kLearned: the record with the chosen value.
  std::optional<Action> action;
  // For kAccepted of an implicit promise: the highest end of the log among the replies.
  Position end;
  // For kAccepted of an implicit promise, and for kTruncated: the highest start of the log among
  // the replies.
  Begin begin;
  std::vector<NodeId> accepted{};
};

struct WriteOutcome {
  Phase phase = Phase::kTimedOut;
  Ballot ballot;
  std::optional<Action> action;
  Begin begin;
};

// Says how long an operation may keep retrying: until a deadline, or until the caller gives up.
struct RetryLimit {
  Instant deadline;
  // Called between attempts, and returns true if the caller no longer wants the result.  May be
  // empty.
  std::function<bool()> given_up;

  bool over(Instant now) const { return now >= deadline || (given_up && given_up()); }
};

class Proposer {
 public:
  struct Wiring {
    const NodeOptions& options;
    Ports ports;
    Scheduler& scheduler;
    const Members& members;
    Peers& peers;
    Requests& requests;
    Replica& replica;
    Ballots& ballots;
  };

  explicit Proposer(Wiring wiring) : w_(wiring) {}

  // promise() and write() send their request to every member, including this one, and resend it to
  // members that do not answer.  Without a position, promise() asks for an implicit promise.  Call
  // both only from a fiber.
  PromiseOutcome promise(Ballot ballot, std::optional<Position> position, Instant deadline);
  WriteOutcome write(Ballot ballot, Position position, const Value& value, Instant deadline);

  // Runs the last phase of an election, after every position up to `end` is learned.  kAccepted
  // means that a quorum has durably recorded `ballot` and `end`.  From then on, proposers disregard
  // any vote above `end` that has a lower ballot.  Call only from a fiber.
  PromiseOutcome settle(Ballot ballot, Position end, Instant deadline);

  // An additional condition on the members that accepted.  It is checked only once they form a
  // quorum.
  using Suffice = std::function<bool(const std::vector<NodeId>& accepted)>;

  // Like settle(), but used before a new member list is written.  kAccepted means that a quorum has
  // every position up to `upto` on disk, and that `suffice` returned true for those members.
  // `format` is that of the new list.  Call only from a fiber.
  PromiseOutcome confirm(Ballot ballot,
                         Position upto,
                         const Suffice& suffice,
                         Instant deadline,
                         std::uint32_t format = kUnstatedFormat);

  // Runs Paxos at `position` until this replica has learned the position or has truncated it.
  // Returns false if `patience` runs out first.  Call only from a fiber.
  bool fill(Position position, const RetryLimit& patience);

  // One member's reply to a status request, together with the identity of that member.
  struct PeerStatus {
    NodeId member;
    BootNonce boot;
    Incarnation incarnation;
    // Before a member votes under a new incarnation, it announces this to the others.  This is the
    // highest incarnation that the *asking* member has announced, as far as the answering member
    // knows.
    Incarnation knows_voting;
    RecoverReply reply;
  };

  using Until = std::function<bool(const std::vector<PeerStatus>&)>;

  // Selects which replies interview() accepts.
  enum class Witnesses : std::uint8_t {
    kCounted,  // As for votes, ignore a reply from an outdated incarnation of a member.
    kAny,      // Also accept replies from members for which a higher incarnation is known.
  };

  // Sends the status request to every member, including this one, and resends it to members that do
  // not answer.  Returns the replies received when `enough` returns true or at the deadline.  If
  // the member list changes, discards the replies, calls `enough` with an empty list, and asks all
  // members again.  Call only from a fiber.
  std::vector<PeerStatus> interview(const RecoverRequest& request,
                                    Instant deadline,
                                    const Until& enough,
                                    Witnesses witnesses = Witnesses::kCounted);

  // recover_bounds() asks the members for the range of their logs, and combines the replies of at
  // least a quorum of VOTING members, which may include this one.  It returns nullopt if no such
  // quorum answers by the deadline.  Call it only from a fiber.
  struct Bounds {
    Begin begin;  // The lowest start among the replies; `end` is the highest end.
    Position end;
  };

  std::optional<Bounds> recover_bounds(Instant deadline);

  // Sends `request` once, without resending, to each other member for which `wanted` returns true.
  // Calls `sink` with the first reply of each member.  Returns when `sink` returns true, when all
  // have replied, or at the deadline.  It waits beyond the deadline while bytes that could be a
  // reply are still arriving.  With `is_for_gaps` it also returns once this replica has the whole
  // range, from whatever source.  Call only from a fiber.
  void fetch(const FetchRequest& request,
             Instant deadline,
             const std::function<bool(NodeId)>& wanted,
             const std::function<bool(FetchReply&)>& sink,
             bool is_for_gaps = false);

 private:
  // Broadcasts and resends `message` until `enough` accepts the replies or the deadline passes.
  // The deadline is postponed while an entry moves to or from a member that has not answered.
  // Returns false if the member list changed meanwhile, in which case no reply counts.
  template <typename Reply, typename Enough>
  bool call(const Message& message, Instant deadline, Gather<Reply>& gather, Enough enough);

  void await_queued(NodeId member, Event& answered, const std::function<bool()>& is_over);

  // Passes a request of this member directly to its own replica.
  void ask_self(RequestId request, const Message& message);

  PromiseOutcome promise(const PromiseRequest& request,
                         Instant deadline,
                         const Suffice& suffice = nullptr);
  void interview_once(const RecoverRequest& request,
                      Instant deadline,
                      const Until& enough,
                      Witnesses witnesses,
                      std::vector<PeerStatus>& heard);
  bool fill_once(Position position, const RetryLimit& patience);
  bool is_void(Position position, const Action& vote) const;
  void learn_everywhere(Action action);
  void skip_truncated(Position position, const Begin& begin);

  Wiring w_;
};

void add_to(StateHash& hash, const Proposer::PeerStatus& testimony);

}  // namespace holdfast
