#pragma once

// Detects, before a member votes, that its data directory was replaced by an older copy.
//
// Every voting member announces its *watermark*, which holds the highest promise and the last
// position that are durable in its directory (protocol/model/watermark.h).  The other members
// remember the watermark.  A starting member asks the others which watermark they remember for it.
// It takes no part in the protocol until all have answered or NodeOptions::witness_deadline has
// passed.  If a remembered watermark is higher than that of the directory, the member recovers as
// if it had lost its disk (docs/internals/protocol.md, 9.2).

#include <optional>
#include <set>
#include <utility>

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

  // Returns the highest watermark that each other member has announced.
  const Watermarks& remembered() const { return remembered_; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  void remember(NodeId member, const Watermark& watermark);
  void on_request(const Asker& asker);
  void on_reply(NodeId member, const RecallReply& reply);

  Proposer::Wiring w_;
  Watermarks remembered_;
  // The members whose replies ask() is still waiting for.
  std::set<NodeId> awaited_;
  // The sender and the watermark of the first reply whose watermark was higher than that of this
  // member's directory.
  std::optional<std::pair<NodeId, Watermark>> objection_;
  Event answered_;
  Watermark announced_;
};

}  // namespace holdfast
