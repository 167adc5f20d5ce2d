#pragma once

// Linearizable reads at a machine without a vote: it asks a member how far the log goes
// (Log::Reader::barrier()).

#include <map>
#include <optional>
#include <string>

#include "protocol/members/phone.h"
#include "protocol/paxos/proposer.h"

namespace holdfast {

class MemberBarrier {
 public:
  MemberBarrier(Proposer::Wiring wiring, Phone& phone)
      : w_(wiring),
        phone_(phone),
        news_(wiring.scheduler) {}

  // For fibers.  Asks the members in random order until one has an answer; none: no one had, in
  // time.
  std::optional<BarrierReply> ask(Instant deadline);

  void on_reply(LineId line, const BarrierReply& reply);
  void on_line_end(LineId line);

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  std::optional<BarrierReply> ask_one(const std::string& address, Instant deadline);

  Proposer::Wiring w_;
  Phone& phone_;
  Event news_;
  // Open questions, and what was answered.
  std::map<LineId, std::optional<BarrierReply>> asked_;
};

}  // namespace holdfast
