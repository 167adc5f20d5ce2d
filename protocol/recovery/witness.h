#pragma once

// Detects, before a member votes, that its data directory was replaced by an older copy.
//
// Every voting member announces its *watermark*, which holds the highest promise and the last
// position that are durable in its directory (protocol/model/watermark.h).  The other members
// remember the watermark.  A starting member asks the others which watermark they remember for it.
// It takes no part in the protocol until all have answered or NodeOptions::witness_deadline has
// passed.  If a remembered watermark is higher than that of the directory, the member recovers as
// if it had lost its disk (docs/internals/protocol.md, 9.2).
//
// Members also keep a *mark* of each voter (protocol/model/lineage.h).  Two voters take only
// recalls from each other until each has checked the other's boot against its mark, however long
// after the start they meet.

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "protocol/paxos/proposer.h"

namespace holdfast {

class Witness {
 public:
  explicit Witness(Proposer::Wiring wiring) : w_(wiring), answered_(wiring.scheduler) {}

  bool is_on() const { return w_.options.witness_deadline != Duration(); }

  // Call when the data directory is open.  Returns true if ask() must be run to completion before
  // the member does anything else.
  bool begin();

  // Asks the other members for this member's watermark.  If the directory turns out to be an older
  // copy, the replica's status is RECOVERING afterwards.  Call only from a fiber.
  void ask();

  // The background loop that tells the other members whenever this member's watermark has risen.
  // Run it in its own fiber.
  void announce();

  // Call with every message from another member, whatever the version of its member list.  Returns
  // true if the message was meant for this class and needs no further handling.
  bool hear(const Envelope& envelope);

  // Returns true if a message that is not meant for this class may be handled.  Otherwise this asks
  // for the sender's boot, and keeps the sender's last `frame` of each kind of message for
  // take_held().  Pass null for a frame that has waited before.
  bool admits(const Envelope& envelope, const Frame& frame);

  struct Held {
    Frame frame;
    std::size_t kind = 0;  // the index of its type in Message
  };

  // Returns the frames that waited for the check which `envelope` has just completed, in the order
  // of their arrival.
  std::vector<Held> take_held(const Envelope& envelope);

  bool holds_frames() const { return !held_.empty(); }

  // Replaces the mark of `member`, and stages it.  Returns false, and changes nothing, if `lineage`
  // does not descend from the present mark.
  bool mark(NodeId member, const Lineage& lineage);

  // For a recovering member: takes those of another member's marks that are later than its own.
  void adopt(const VoterMarks& marks);

  // Returns true if another member has shown that the directory is an older copy.  The member must
  // then take no more messages until a fiber has called disown().
  bool has_objection() const { return objection_.has_value(); }

  void disown();

  // Call when a new member list has taken effect.
  void on_members_changed();

  // Returns the highest watermark that each other member has announced.
  const Watermarks& remembered() const { return remembered_; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  void remember(NodeId member, const Watermark& watermark);
  std::optional<VoterMark> mark_of(NodeId member) const;
  bool shares_marks(const Envelope& envelope) const;
  bool is_marked(const Envelope& envelope) const;
  bool is_checked(const Envelope& envelope) const;
  void check_self(NodeId witness, const std::optional<VoterMark>& known);
  void object(NodeId witness, const Watermark& known);
  void ask_for_boot(NodeId member);
  void recall(NodeId member, RequestId request, Position from = {});
  void answer(const Envelope& envelope, Position from);
  void on_request(const Envelope& envelope, const RecallRequest& request);
  void on_reply(const Envelope& envelope, const RecallReply& reply);
  void take_votes(NodeId witness, const RecallReply& reply);
  void ask_for_more(NodeId witness, Position from);
  void repeat_votes();

  // A request for further votes, and the time until which its reply is expected.
  struct Continuation {
    Position from;
    Instant until;
  };

  Proposer::Wiring w_;
  Watermarks remembered_;
  VoterMarks marks_;
  // The members that have marked this boot, and returned all their votes under its ballots.
  std::set<NodeId> marked_by_;
  // The last such request to each member that has not returned all its votes yet.
  std::map<NodeId, Continuation> continuations_;
  // Until when the frames of each member prompt no further recall.
  std::map<NodeId, Instant> boot_asked_until_;
  // The votes that were returned while ask() waits for other members.
  std::map<std::pair<Position, Ballot>, Value> returned_;
  std::map<NodeId, std::vector<Held>> held_;
  // The members whose replies ask() is still waiting for.
  std::set<NodeId> awaited_;
  // A member that knows more than this directory shows, and what it knows.
  std::optional<std::pair<NodeId, Watermark>> objection_;
  Event answered_;
  Watermark announced_;
};

}  // namespace holdfast
