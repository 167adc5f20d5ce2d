#pragma once

// Notices a directory that was replaced by an older copy of itself, before it votes.
//
// Every voter announces its watermark, and the others remember it.  A member that starts asks them
// what they remember, and takes part in nothing until all have answered or `witness_deadline` is
// over.  If one of them knows more than the directory shows, the member recovers as after a lost
// disk (docs/internals/protocol.md, 9.2).

#include <optional>
#include <set>
#include <utility>

#include "protocol/paxos/proposer.h"

namespace holdfast {

class Witness {
 public:
  explicit Witness(Proposer::Wiring wiring) : w_(wiring), answered_(wiring.scheduler) {}

  bool is_on() const { return w_.options.witness_deadline != Duration(); }

  // The directory is open.  True: ask() has to return before the member does anything else.
  bool begin();

  // For a fiber.  Afterwards the replica is RECOVERING if its directory is an older copy.
  void ask();

  // For a fiber of its own: tells the others whenever this member's watermark has risen.
  void announce();

  // Sees every envelope of a member, under any list.  True: its message is for nobody else.
  bool hear(const Envelope& envelope);

  // What is remembered of the others.
  const Watermarks& remembered() const { return remembered_; }

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  void remember(NodeId member, const Watermark& watermark);
  void on_request(const Asker& asker);
  void on_reply(NodeId member, const RecallReply& reply);

  Proposer::Wiring w_;
  Watermarks remembered_;
  // Whose answers ask() waits for.
  std::set<NodeId> awaited_;
  // The first answer that knew more than the directory shows.
  std::optional<std::pair<NodeId, Watermark>> objection_;
  Event answered_;
  Watermark announced_;
};

}  // namespace holdfast
