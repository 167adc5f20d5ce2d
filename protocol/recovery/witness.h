#pragma once

// Detects, before a member votes, that its data directory was replaced by an older copy.
//
// Every voting member announces its *watermark*, which holds the highest promise and the last
// position that are durable in its directory (protocol/model/watermark.h).  The other members
// remember the watermark.  A starting member asks the others which watermark they remember for it.
// It takes no part in the protocol until all have answered or NodeOptions::witness_deadline has
// passed.  If a remembered watermark is higher than that of the directory, the member recovers as
// if it had lost its disk (docs/internals/protocol.md, 9.2).  A member that starts again within
// its process does not wait, if the directory has all that the previous boot knew to be durable.
//
// Members also keep a *mark* of each voter: the last state of its directory that they have heard of
// (protocol/model/lineage.h).  Whenever two voters first meet after a restart, each checks that the
// other's present process continues from that mark.  Until then they handle only each other's
// *recalls*, which are RecallRequests and their replies.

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

  // Returns true if no other boot has used the directory since NodeOptions::previous_boot, and the
  // directory has lost nothing of that boot.  Call it before begin().
  bool continues_previous_boot() const;

  // Returns nullopt unless this boot votes, and has finished asking without an objection.
  std::optional<PreviousBoot> as_previous_boot() const;

  // Asks the other members for this member's watermark.  If the directory turns out to be an older
  // copy, the replica's status is RECOVERING afterwards.  Call only from a fiber.
  void ask();

  // The background loop that tells the other members whenever this member's watermark has risen.
  // Run it in its own fiber.
  void announce();

  // Call with every message from another member, whatever the version of its member list.  Returns
  // true if the message was meant for this class and needs no further handling.
  bool hear(const Envelope& envelope);

  // For a message that hear() did not consume: returns true if the node is allowed to handle it.
  // If the sender's present process is not checked yet, this sends it a recall instead, and keeps
  // its last `frame` of each kind of message for take_held().  Pass null for a frame that was held
  // before.
  bool admits(const Envelope& envelope, const Frame& frame);

  struct Held {
    Frame frame;
    std::size_t kind = 0;  // the index of its type in Message
  };

  // If `envelope` has completed the check of its sender, returns the sender's frames that were held
  // until then, in the order of their arrival.
  std::vector<Held> take_held(const Envelope& envelope);

  bool holds_frames() const { return !held_.empty(); }

  // Makes `lineage` the mark of `member`, and queues the mark to be written to disk.  Returns
  // false, and changes nothing, if `lineage` does not descend from the present mark, which means
  // that it belongs to an older copy of the directory.
  bool mark(NodeId member, const Lineage& lineage);

  // For a recovering member: copies each of another member's `marks` that is later than the mark
  // that this member has.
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

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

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
  // The members that have accepted (marked) this process, and have sent it all the votes that they
  // cast for this member's proposals.
  std::set<NodeId> marked_by_;
  // The latest request for further votes to each member that has not returned all its votes yet.
  std::map<NodeId, Continuation> continuations_;
  // For each member, the time before which its frames do not prompt another recall.
  std::map<NodeId, Instant> boot_asked_until_;
  // The votes that were returned while ask() waits for other members.
  std::map<std::pair<Position, Ballot>, Value> returned_;
  std::map<NodeId, std::vector<Held>> held_;
  // The members whose replies ask() is still waiting for.
  std::set<NodeId> awaited_;
  // Set if this directory has turned out to be an older copy: the member that showed it, and the
  // watermark that it remembers.
  std::optional<std::pair<NodeId, Watermark>> objection_;
  Event answered_;
  Watermark announced_;
};

}  // namespace holdfast
