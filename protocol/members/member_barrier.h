#pragma once

// Supports linearizable reads on a listener (a machine without a vote).  The listener asks a member
// to run Log::Reader::barrier() (protocol/log.h), which returns a position at or above every write
// acknowledged so far.  A read up to that position is linearizable.

#include <map>
#include <optional>
#include <string>

#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/proposer.h"

namespace holdfast {

class MemberBarrier {
 public:
  MemberBarrier(Proposer::Wiring wiring, NonVoterChannel& non_voter_channel)
      : w_(wiring),
        non_voter_channel_(non_voter_channel),
        news_(wiring.scheduler) {}

  // Asks the members in random order until one of them returns the position.  Returns nullopt if no
  // member did so before `deadline`.  Call only from a fiber.
  std::optional<BarrierReply> ask(Instant deadline);

  void on_reply(ConnectionId line, const BarrierReply& reply);
  void on_line_end(ConnectionId line);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  std::optional<BarrierReply> ask_one(const std::string& address, Instant deadline);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  Event news_;
  // The outstanding requests by connection, each with its reply once that has arrived.
  std::map<ConnectionId, std::optional<BarrierReply>> asked_;
};

}  // namespace holdfast
