#pragma once

// The machines that are to join, as the coordinator that takes the steps sees them.  It calls each
// at its address: they are no members, and learn the log as listeners do.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/member_steps.h"
#include "protocol/paxos/proposer.h"

namespace holdfast {

class Newcomers {
 public:
  Newcomers(Proposer::Wiring wiring, NonVoterChannel& non_voter_channel)
      : w_(wiring),
        non_voter_channel_(non_voter_channel),
        heard_(wiring.scheduler) {}

  // For fibers.  Asks those of the goal that are no members yet, until each has learned what this
  // member has now, or can never join, but not for longer than `patience`.  Directories that the
  // goal leaves open are those that answered.
  std::vector<Standing> look(MemberList& list, Duration patience);

  // The members changed: a newcomer that joined has to begin at once.
  void tell();

  // No machine joins any more.
  void dismiss();

  void on_reply(ConnectionId line, std::uint64_t version, const StandingReply& reply);
  void on_line_end(ConnectionId line, std::string_view why);

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  struct Visit {
    NodeId id;
    ConnectionId line;
    // Under the present list.
    std::optional<StandingReply> reply;
    // Why there is no line.
    std::string ended;
    // Questions on the line since its last answer.
    int unanswered = 0;
  };

  void ask(const std::string& address, Visit& visit);
  Standing standing_of(const ListedMember& newcomer, const Visit& visit, Position needed) const;
  Visit* visit_on(ConnectionId line);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  // By address.
  std::map<std::string, Visit> visits_;
  Event heard_;
};

}  // namespace holdfast
