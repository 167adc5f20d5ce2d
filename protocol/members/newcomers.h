#pragma once

// Lets the coordinator (the leader) track the newcomers of a membership change: the machines that
// are in the change's goal (the requested members) but are not members yet.  The coordinator
// connects to each newcomer at its address to ask for its progress.  Until they join, newcomers
// copy the log without voting (listener.h).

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

  // Polls the newcomers in `list.goal`, and returns their status.  Waits until each newcomer has
  // caught up with this member's current log or is found unable to join, but at most for the
  // timeout `patience`.  Each entry of `list.goal` has a field for the random id of the newcomer's
  // data directory.  If that field is empty, this call fills it in from the newcomer's reply.  Call
  // only from a fiber.
  std::vector<MachineStatus> look(MemberList& list, Duration patience);

  // Sends the current member list to the newcomers.  Call when the members have changed, so that a
  // newcomer that has just joined starts to vote immediately.
  void tell();

  // Closes the connections to all newcomers.  Call when this member is no longer carrying out a
  // change.
  void dismiss();

  void on_reply(ConnectionId line, std::uint64_t version, const StandingReply& reply);
  void on_line_end(ConnectionId line, std::string_view why);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  struct NewcomerState {
    NodeId id;
    ConnectionId line;
    // The newcomer's latest reply, if the newcomer had the current version of the member list when
    // it replied.
    std::optional<StandingReply> reply;
    // The reason why the last connection ended.
    std::string ended;
    // The number of requests sent on the connection since the last reply.
    int unanswered = 0;
  };

  void ask(const std::string& address, NewcomerState& visit);
  MachineStatus status_of_machine(const ListedMember& newcomer,
                                  const NewcomerState& visit,
                                  Position needed) const;
  NewcomerState* visit_on(ConnectionId line);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  // The state of each newcomer, by its address.
  std::map<std::string, NewcomerState> visits_;
  Event heard_;
};

}  // namespace holdfast
