#pragma once

// A member that hears no coordinator may have missed its own removal, or a change of all members
// that it knows.  No machine then calls it, and members refuse its calls.  ListSearch asks for the
// member list as a machine without a vote would, at one known address after the other.  The member
// ignores refusals.  It accepts a newer list from any machine, because machines send only lists
// that a quorum has committed.

#include <cstdint>
#include <map>
#include <string>

#include "protocol/members/non_voter_channel.h"

namespace holdfast {

class ListSearch {
 public:
  // `channel` must outlive this object.
  ListSearch(NonVoterChannel& channel, Duration interval)
      : channel_(channel),
        interval_(interval) {}

  // Asks at the next address, unless less than `interval` has passed since the last question.
  void ask(Instant now);

  // Closes the connection of a question.  Call it for each reply, after the reply's member list was
  // adopted.
  void end(ConnectionId line);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  NonVoterChannel& channel_;
  const Duration interval_;
  std::uint64_t questions_ = 0;
  Instant asked_at_;
  // The unanswered questions by address.  Each stays open until that address is asked again.
  std::map<std::string, ConnectionId> lines_;
};

}  // namespace holdfast
