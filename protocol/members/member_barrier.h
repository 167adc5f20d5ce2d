#pragma once

// Linearizable reads at a machine without a vote: it asks a member how far the log goes
// (Log::Reader::barrier()).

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

  // For fibers.  Asks the members in random order until one has an answer; none: no one had, in
  // time.
  std::optional<BarrierReply> ask(Instant deadline);

  void on_reply(ConnectionId line, const BarrierReply& reply);
  void on_line_end(ConnectionId line);

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  std::optional<BarrierReply> ask_one(const std::string& address, Instant deadline);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  Event news_;
  // Open questions, and what was answered.
  std::map<ConnectionId, std::optional<BarrierReply>> asked_;
};

}  // namespace holdfast
