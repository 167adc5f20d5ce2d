#pragma once

// Looks after the lost positions (docs/internals/proofs.md, 15) that no member supplies.  It asks
// this machine's listeners for them.  If they lack them too, a member that only serves clients
// *passes over* them, so that the rest of the log stays in use.

#include <optional>
#include <string>

#include "protocol/members/feeds.h"
#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/catchup.h"

namespace holdfast {

class LostEntries {
 public:
  // The arguments must outlive this object.
  LostEntries(Proposer::Wiring wiring,
              NonVoterChannel& channel,
              const Feeds& feeds,
              Proposer& proposer,
              CatchUp& catchup);

  // Positions are passed over only if the first was called, and the second never.
  void allow_passing() { is_allowed_ = true; }

  void forbid_passing() { is_forbidden_ = true; }

  // Starts the fiber, if it has work.  Call when the node is ready, and when a listener asks.
  void wake();

  // Returns false, and does nothing, if `line` is not this object's connection.
  bool on_message(ConnectionId line, LineMessage& message);

  void on_line_end(ConnectionId line);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  bool may_pass() const { return is_allowed_ && !is_forbidden_; }

  bool has_work() const;
  void run();
  void ask_members(Interval lost);
  void ask_listener(const std::string& address);
  bool has_same_log(Interval lost);
  std::optional<FetchReply> ask_from(Position from);

  Proposer::Wiring w_;
  NonVoterChannel& channel_;
  const Feeds& feeds_;
  Proposer& proposer_;
  CatchUp& catchup_;
  Event answered_;
  // The connection to the listener that is being asked, or 0.
  ConnectionId line_;
  std::optional<FeedReply> reply_;
  bool has_line_ended_ = false;
  bool is_running_ = false;
  bool is_allowed_ = false;
  bool is_forbidden_ = false;
};

}  // namespace holdfast
